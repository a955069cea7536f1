import Bytes
import CLibUV
import CLinux
import Glibc

/// A listening TCP socket. It stays alive until ``close()``.
///
/// It accepts connections itself, and uses libuv only to watch the socket. When the process has no descriptor left, libuv's own listener
/// would accept and drop connections; this one leaves them in the kernel's backlog.
public final class TCPListener {
    /// The pause after the process has run out of descriptors.
    private static let pauseMilliseconds: UInt64 = 100
    /// The number of connections accepted at once, before other events are handled.
    private static let acceptsPerTurn = 64
    /// The number of such rounds in `finish()`.
    private static let turnsAtTheEnd = 64

    /// The local address, with the actual port.
    public let address: SocketAddress
    /// Called once with the reason when accepting pauses; it is retried every 100 ms.
    public var onAcceptPaused: ((ReactorError) -> Void)?

    private let loop: EventLoop
    private let descriptor: Int32
    private let handle: Handle<uv_poll_t>
    /// Nil once closed.
    private var onAccept: ((TCPConnection) -> Void)?
    /// Set while accepting pauses.
    private var retryTimer: Timer?

    /// Binds and listens. `SO_REUSEADDR` is set, so that a restart need not wait for old connections to time out. `SO_REUSEPORT` is not, so
    /// that an occupied port is an error.
    /// - Parameters:
    ///   - address: port 0 chooses a free one.
    ///   - backlog: the number of connections that may wait to be accepted.
    ///   - onAccept: must set the connection's delegate and start reading, or close it.
    /// - Throws: `EADDRINUSE` and other errors, with the address in the message.
    public init(
        on loop: EventLoop,
        address: SocketAddress,
        backlog: Int = 1024,
        onAccept: @escaping (TCPConnection) -> Void
    ) throws(ReactorError) {
        let descriptor = try Self.listen(at: address, backlog: backlog)
        do {
            handle = try Handle(on: loop, for: "watch the listener at \(address)") { uv_poll_init($0, $1, descriptor) }
        } catch {
            Glibc.close(descriptor)
            throw error
        }
        self.loop = loop
        self.descriptor = descriptor
        self.onAccept = onAccept
        self.address = SocketAddress { getsockname(descriptor, $0, $1) } ?? address
        handle.retain(self)
        startAccepting()
    }

    /// Refuses new connections, so that their clients try another node, and still accepts those whose handshake has begun. A socket that
    /// closes resets these, and their clients cannot know whether a request was taken.
    public func refuseNewConnections() {
        guard onAccept != nil else { return }
        // No SYN finds a socket that is bound to an interface which does not exist. Before Linux 5.7 that needs a privilege.
        var interface = Int32.max
        let size = socklen_t(MemoryLayout<Int32>.size)
        if setsockopt(descriptor, SOL_SOCKET, SO_BINDTOIFINDEX, &interface, size) != 0 { finish() }
    }

    /// Accepts the waiting connections, then stops listening. Idempotent.
    public func finish() {
        // Bounded, in case new connections keep coming; those left are reset.
        for _ in 0..<Self.turnsAtTheEnd where onAccept != nil && retryTimer == nil {
            guard acceptWaiting() else { break }
        }
        close()
    }

    /// Stops listening. Connections not yet accepted are reset. Idempotent.
    public func close() {
        guard onAccept != nil else { return }
        onAccept = nil
        onAcceptPaused = nil
        retryTimer?.close()
        retryTimer = nil
        handle.close()
        Glibc.close(descriptor)
    }

    /// Makes a bound, listening socket that is non-blocking and closed on `exec`.
    private static func listen(at address: SocketAddress, backlog: Int) throws(ReactorError) -> Int32 {
        let operation = "listen on \(address)"
        let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(address.family, Int32(type), 0)
        guard descriptor >= 0 else { throw ReactorError(code: errno, operation: operation) }
        var on: Int32 = 1
        guard
            setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size)) == 0,
            address.withSockaddr({ raw, length in bind(descriptor, raw, length) }) == 0,
            Glibc.listen(descriptor, Int32(clamping: backlog)) == 0
        else {
            let error = ReactorError(code: errno, operation: operation)
            Glibc.close(descriptor)
            throw error
        }
        return descriptor
    }

    private func startAccepting() {
        let status = uv_poll_start(handle.pointer, Int32(UV_READABLE.rawValue)) { handle, status, _ in
            withOwner(of: handle) { (listener: TCPListener) in listener.becameReadable(status) }
        }
        invariant(status == 0, "libuv refuses to watch an open socket: \(status)")
    }

    private func becameReadable(_ status: Int32) {
        guard status == 0 else { return pause(because: -status) }
        acceptWaiting()
    }

    /// Accepts waiting connections, up to `acceptsPerTurn`.
    /// - Returns: true if there may be more.
    @discardableResult
    private func acceptWaiting() -> Bool {
        for _ in 0..<Self.acceptsPerTurn {
            guard let onAccept else { return false }
            var accepted: Int32 = -1
            let remote = SocketAddress { raw, length in
                accepted = socket_accept(descriptor, raw, length)
                return accepted
            }
            let code = errno
            if accepted >= 0 {
                resume()
                adopt(accepted, from: remote, onAccept)
            } else if code == EAGAIN {
                resume()
                return false
            } else if !Self.concernsOneConnection(code) {
                pause(because: code)
                return false
            }
        }
        return true
    }

    private func adopt(_ accepted: Int32, from remote: SocketAddress?, _ onAccept: (TCPConnection) -> Void) {
        do {
            onAccept(try TCPConnection(on: loop, adopting: accepted, from: remote))
        } catch {
            // libuv refuses only a descriptor that it already has.
            invariantFailure("cannot adopt an accepted connection: \(error)")
        }
    }

    /// True for errors that concern only the current connection (accept(2), "Error handling").
    private static func concernsOneConnection(_ code: Int32) -> Bool {
        let passing = [
            ECONNABORTED, EINTR, EPERM, EPROTO, ENOPROTOOPT, EOPNOTSUPP,
            ENETDOWN, ENETUNREACH, EHOSTDOWN, EHOSTUNREACH, ENONET,
        ]
        return passing.contains(code)
    }

    private func pause(because code: Int32) {
        if retryTimer == nil {
            uv_poll_stop(handle.pointer)
            retryTimer = Timer(on: loop) { [unowned self] in acceptWaiting() }
            onAcceptPaused?(ReactorError(code: code, operation: "accept on \(address)"))
        }
        // The callback may have closed the listener and its timer; starting a closed timer has no effect.
        retryTimer?.start(afterMilliseconds: Self.pauseMilliseconds)
    }

    /// Resumes accepting after a pause.
    private func resume() {
        guard let timer = retryTimer else { return }
        timer.close()
        retryTimer = nil
        startAccepting()
    }
}
