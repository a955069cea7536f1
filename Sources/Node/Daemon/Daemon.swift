import API
import Bytes
import Chunks
import Console
import DataFiles
import Diagnostics
import Glibc
import HTTP
import Logging
import Raft
import Reactor
import Replica
import Startup
import StateMachine
import Storage

/// The daemon's main program.
public enum Daemon {
    /// Runs until the node has stopped, then exits.
    public static func main() -> Never {
        EventLoop.avoidAllocatorPauses()
        DaemonSignals.prepare()
        StandardStreams.detachError()
        do throws(StartFailure) {
            switch Options.launch() {
            case .print(let text): Console.say(text)
            case .refuse(let failure): throw failure
            case .run(let options): try serve(options)
            case .check(let options):
                try ConfigurationCheck.report(on: options, now: Int64(WallClock.milliseconds / 1000)).forEach(
                    Console.say)
            case .recover(let options): try ForcedRecovery(options: options, say: Console.say).run()
            }
        } catch {
            // One line on stderr.
            var output = LineOutput(descriptor: STDERR_FILENO) { _ in [] }
            output.add(Array("\(error.message)\n".utf8), patienceMilliseconds: NodeLog.lastWordsMilliseconds)
            exit(error.status.rawValue)
        }
        exit(ExitStatus.success.rawValue)
    }

    /// Runs a node until it has stopped.
    private static func serve(_ options: Options) throws(StartFailure) {
        StandardStreams.openMissing()
        let log = NodeLog(level: options.logLevel, format: options.logFormat)
        let logger = log.logger
        let limit = try ConnectionLimit(
            requested: options.maxConnections, descriptorLimit: Descriptors.raiseLimit())
        let directory = try DataDirectory(for: options) { logger.log(level: $0.level.logged, "\($0.message)") }
        for warning in options.warnings + directory.warnings { logger.warning("\(warning)") }

        let loop = try Result { () throws(ReactorError) in try EventLoop() }.mapError { StartFailure("\($0)") }.get()
        let certificates =
            options.security.usesTLS
            ? try NodeCertificates(for: options, now: Int64(WallClock.milliseconds / 1000)) : nil
        let notifier = ServiceNotifier(environment: Arguments.variable)
        let recovery = try LogReading(of: directory, options, on: loop)
        let ports = try StartupPorts(on: loop, options, certificates, limit: limit) { recovery.progress }
        var random = SystemRandomNumberGenerator()
        var settings = options.replicaSettings
        settings.predecessors = directory.predecessors(for: options)
        settings.contents.maxOpenFiles = limit.chunkFiles
        if options.maxContentsSize == nil,
            let capacity = FreeSpace(of: "\(directory.path)/\(ChunkFile.directory)")?.capacity, capacity > 0
        {
            settings.contents.maxSize = capacity / 2
        }
        let replica = Replica(
            try recovery.run(logger, notifier), settings: settings, boot: random.next(), seed: random.next(),
            now: Instant(nanoseconds: loop.nowNanoseconds))
        // Replay has freed the parts of the snapshot that it replaced, in an arena that the loop does not allocate from.
        loop.workers.returnFreeMemory()
        let resolver = NameResolver(on: loop)
        let driver = ReplicaDriver(
            on: loop, replica: replica, disk: try DiskRunner(on: loop, directory: directory), resolver: resolver,
            random: SeededRandom(seed: random.next()), log: log)
        driver.setup = options.setup(in: directory)
        driver.requiresTokens = options.security.requiresTokens
        driver.recorder = directory.record.map { MachineRecorder($0, on: loop) }
        let operatorToken = try DiskFailure.atStart { () throws(DiskFailure) in
            try OperatorToken(directory: directory.path)
        }
        let runtime = try NodeRuntime(
            driver, options, on: ports, certificates, connections: limit, operatorToken: operatorToken)
        replica.announce(
            clientAddress: runtime.clientAddress, version: Version.current, maxValueSize: UInt64(options.maxValueSize),
            isStandalone: options.cluster == nil)
        warnIfUnreachable(options, resolver, logger)
        // Logs that the node is ready, with its actual ports.
        logger.info("ready", metadata: runtime.metadata.merging(["data": "\(directory.path)"]) { $1 })
        try run(runtime, options, notifier)
        withExtendedLifetime(directory) {}
        logger.info("stopped")
    }

    /// Runs the loop of a node that is ready, until it has stopped.
    private static func run(
        _ runtime: NodeRuntime, _ options: Options, _ notifier: ServiceNotifier?
    ) throws(StartFailure) {
        let loop = runtime.driver.loop
        do throws(ReactorError) {
            let reload = try ConfigurationReload(on: loop, options: options, log: runtime.driver.log) {
                runtime.certificates?.check()
            }
            let shutdown = try Shutdown(runtime, reload, notifier, waitMilliseconds: options.drainWaitMilliseconds)
            notifier?.ready(on: loop, environment: Arguments.variable)
            runtime.stdio?.start()
            loop.run()
            withExtendedLifetime(runtime) { shutdown.close() }
            try loop.close()
        } catch {
            throw StartFailure("\(error)")
        }
        if let failure = runtime.stdio?.failure { throw StartFailure("\(failure)") }
    }

    private static func warnIfUnreachable(_ options: Options, _ resolver: NameResolver, _ logger: Logger) {
        guard let advertised = options.cluster?.advertiseAddress else { return }
        if advertised.host == "0.0.0.0" || advertised.host == "::" {
            logger.warning(
                "other machines cannot reach this node as \(advertised): give its own address with --advertise-addr")
        }
        resolver.resolve(host: advertised.host, port: advertised.port) { result in
            guard case .failure(let error) = result else { return }
            logger.warning(
                "peers may not reach this node as \(advertised) (\(error)): give an address that they can resolve with --advertise-addr"
            )
        }
    }
}
