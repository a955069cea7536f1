import API
import Diagnostics
import Logging
import Reactor
import Startup

/// Reads the files with certificates again, once a minute and at SIGHUP, and uses them for new connections. Files that do not fit together, as
/// while they are being replaced, change nothing.
final class CertificateReload {
    private static let checkMilliseconds: UInt64 = 60_000
    /// The interval after a failure, so that the health status follows a correction soon.
    private static let retryMilliseconds: UInt64 = 2_000
    private static let warningSeconds: Int64 = 30 * 86_400
    private static let errorDays: Int64 = 7

    private let loop: EventLoop
    private let options: Options
    private let logger: Logger
    private let worker: DiskWorker
    private let use: (NodeCertificates) -> Void
    private var certificates: NodeCertificates
    private var timer: Timer?
    private var expiryLines = RateLimit(perMilliseconds: 86_400_000)
    private var lastFailure: StartFailure?

    /// - Parameter use: called with the certificates, now and whenever they change.
    init(
        on loop: EventLoop, _ certificates: NodeCertificates, options: Options, logger: Logger,
        use: @escaping (NodeCertificates) -> Void
    ) {
        self.loop = loop
        self.options = options
        self.logger = logger
        self.certificates = certificates
        self.use = use
        worker = DiskWorker(on: loop)
        worker.startThreads([.side])
        use(certificates)
        let timer = Timer(on: loop) { [weak self] in self?.check() }
        timer.start(afterMilliseconds: Self.checkMilliseconds, repeatingMilliseconds: Self.checkMilliseconds)
        self.timer = timer
        warnOfExpiry()
    }

    /// Not `nil` while the files cannot be loaded.
    var trouble: Trouble? { lastFailure.map { .certificatesNotLoaded(options.nodeID, reason: $0.message) } }

    /// Looks for changes.
    func check() {
        let (options, current) = (options, certificates)
        worker.submit(.side, { CertificateReload.read(options, after: current) }) { [weak self] in self?.take($0) }
    }

    func close() {
        timer?.close()
        timer = nil
    }

    func addMetrics(to document: inout MetricsDocument) {
        let expiries = certificates.expiries.map { ($0.port, UInt64(max(0, $0.time))) }
        guard !expiries.isEmpty else { return }
        document.add(
            "raftd_certificate_expiry_timestamp_seconds", "gauge",
            "Unix time at which a port's certificate or its CA expires.",
            by: "port", expiries)
    }

    /// - Returns: nil if nothing has changed.
    private static func read(
        _ options: Options, after current: NodeCertificates
    ) -> Result<NodeCertificates?, StartFailure> {
        Result { () throws(StartFailure) in
            let now = Int64(WallClock.milliseconds / 1000)
            guard try current.isOutdated(for: options, now: now) else { return nil }
            return try NodeCertificates(for: options, replacing: current, now: now)
        }
    }

    private func take(_ result: Result<NodeCertificates?, StartFailure>) {
        guard timer != nil else { return }
        warnOfExpiry()
        switch result {
        case .success(nil): lastFailure = nil
        case .success(let new?):
            lastFailure = nil
            certificates = new
            use(new)
            logger.info("new connections use new certificates")
        case .failure(let failure):
            // The same line each minute would tell nothing new.
            if failure != lastFailure {
                logger.warning("reload failed, and the certificates are unchanged: \(failure)")
                // The peers may have loaded a list that revokes this node, which only new connections show. With an
                // expired certificate, the open ones are all that still works.
                if certificates.expiries.allSatisfy({ $0.time > WallClock.milliseconds / 1000 }) { use(certificates) }
            }
            lastFailure = failure
            timer?.start(afterMilliseconds: Self.retryMilliseconds, repeatingMilliseconds: Self.checkMilliseconds)
        }
    }

    /// Once a day: from 30 days before a certificate expires, and when a revocation list is out of date.
    private func warnOfExpiry() {
        let now = Int64(WallClock.milliseconds / 1000)
        let ending = certificates.expiries.filter { $0.time - now < Self.warningSeconds }
        let isListOld = certificates.nextRevocationList.map { $0 < now } ?? false
        guard !ending.isEmpty || isListOld, expiryLines.admit(at: loop.nowNanoseconds) != nil else { return }
        for expiry in ending {
            let days = (expiry.time - now) / 86_400
            logger.log(
                level: days < Self.errorDays ? .error : .warning,
                "\(expiry.subject) \(expiry.time <= now ? "has expired" : "expires in \(days) days"): replace its file, which is reloaded automatically"
            )
        }
        guard isListOld else { return }
        logger.warning(
            "a revocation list in --cluster-ca is out of date: the certificates that it lists are still rejected, but those revoked since are not. Replace it in that file, which is reloaded automatically"
        )
    }
}
