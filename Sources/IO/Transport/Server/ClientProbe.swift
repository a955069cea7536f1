import HTTP
import Reactor

/// Finds out whether an HTTP/1 client that has closed its sending side still waits for its response.
///
/// Only a write shows that: a closed socket resets the connection, and a half-closed one acknowledges the bytes. The
/// probe is the first byte of the next response, so a client that waits receives nothing unusual.
final class ClientProbe {
    /// Every response begins with its HTTP version.
    private static let firstByte = UInt8(ascii: "H")
    private static let pollMilliseconds: UInt64 = 2
    /// The time after which a client that acknowledges nothing has gone.
    private static let timeoutMilliseconds: UInt32 = 10_000

    private let tcp: TCPConnection
    private var timer: Timer?
    private var waiting: [() -> Void] = []
    /// True while the next output lacks its first byte, which was sent already.
    var isByteAhead = false

    /// Closes the connection if the client has gone.
    init(of session: ServerSession) {
        tcp = session.tcp
        tcp.setUserTimeout(milliseconds: Self.timeoutMilliseconds)
        // Pending output serves as well, and may begin within a response.
        if session.connection.outputBytes == 0 {
            session.write([Self.firstByte])
            isByteAhead = true
        }
        timer = Timer(on: session.server.loop) { [unowned self] in check() }
        timer?.start(afterMilliseconds: Self.pollMilliseconds, repeatingMilliseconds: Self.pollMilliseconds)
    }

    /// Calls `confirmed` once the client has acknowledged the probe.
    func confirm(then confirmed: @escaping () -> Void) {
        if timer == nil { confirmed() } else { waiting.append(confirmed) }
    }

    func close() {
        timer.take()?.close()
        waiting = []
    }

    private func check() {
        // In this order, since a reset may empty the queue.
        let isAcknowledged = tcp.pendingBytes == 0 && tcp.kernelQueueBytes == 0
        guard !tcp.isBroken else { return tcp.close() }
        guard isAcknowledged else { return }
        let confirmed = waiting
        close()
        for action in confirmed { action() }
    }
}
