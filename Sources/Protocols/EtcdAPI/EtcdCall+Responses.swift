import Etcd
import HTTP

// The responses of a call. A large one waits for room in the server's budget, and is encoded on a worker.

extension EtcdCall {
    /// The size up to which a response never waits: it takes no more memory than its call.
    private static let smallBytes: Int = 1 << 10
    /// The sizes from which on a response is encoded on a worker, and on the one for long jobs.
    private static let offloadedBytes: Int = 128 << 10
    private static let longBytes: Int = 8 << 20

    /// Sends a small response.
    /// - Parameters:
    ///   - revision: of its header; that of this node's state by default.
    ///   - byteCount: about the size of its keys and values.
    func send(_ response: consuming some Response, revision: Int64? = nil, byteCount: Int = 0) {
        response.header = server.header(revision: revision)
        send(encoded: encoding.encode(response, reserving: 96 + byteCount))
    }

    @inline(never)
    func send(encoded message: consuming [UInt8]) {
        guard isOpen else { return }
        if let permit = permit.take() {
            channel?.send(pieces: [message], holding: permit)
        } else {
            channel?.send(message)
        }
    }

    /// Sends the one, small response of a call.
    /// - Parameter capacity: about the size of its keys and values.
    func reply(_ response: some Response, revision: Int64? = nil, reserving capacity: Int = 0) {
        send(response, revision: revision, byteCount: capacity)
        finish()
    }

    /// Makes room for a response.
    /// - Parameter retry: called once there is room, if this returns false. It should compute the response again, so
    ///   that waiting takes no memory.
    @inline(never)
    func makeRoom(for byteCount: Int, orRetry retry: @escaping () -> Void) -> Bool {
        guard byteCount > EtcdCall.smallBytes else { return true }
        guard isOpen, let channel else { return false }
        // Base64 and names make JSON up to twice as long.
        let size: Int = encoding == .json ? 2 * byteCount : byteCount
        // A response may have grown a little while it waited.
        if let permit, permit.byteCount >= size - size / 4 { return true }
        permit = nil
        guard channel.needsPermit(for: size) else { return true }
        channel.reserve(size) { [self] granted in
            guard isOpen else { return }
            permit = granted
            guard isBlocked else { return }
            server.environment.deferLong { [self] in
                isBlocked = false
                if isOpen { retry() }
            }
        }
        isBlocked = permit == nil
        return !isBlocked
    }

    /// Sends the responses that ``makeRoom(for:orRetry:)`` has made room for.
    /// - Parameter sent: called once they are with the channel, unless the call ends before.
    func send(_ responses: [some Response], byteCount: Int, revision: Int64?, then sent: @escaping () -> Void) {
        let header: ResponseHeader = server.header(revision: revision)
        send(byteCount: byteCount, then: sent) { encoding in
            responses.map { response in
                var response = response
                response.header = header
                return encoding.encodeInPieces(response)
            }
        }
    }

    /// - Parameter encode: returns the pieces of each message.
    @inline(never)
    func send(byteCount: Int, then sent: @escaping () -> Void, _ encode: @escaping @Sendable (Encoding) -> [[[UInt8]]])
    {
        let deliver: ([[[UInt8]]]) -> Void = { [self] messages in
            let permit: ResponseBudget.Permit? = self.permit.take()
            for pieces in messages.dropLast() { permit?.keep(pieces) }
            for (place, pieces) in messages.enumerated() where isOpen {
                channel?.send(pieces: pieces, holding: place == messages.count - 1 ? permit : nil)
            }
            isBlocked = false
            sent()
        }
        guard EtcdCall.isOffloaded(byteCount) else { return deliver(encode(encoding)) }
        isBlocked = true
        server.environment.offload(
            byteCount < EtcdCall.longBytes ? .short : .long, while: { [self] in isOpen },
            { [encoding] in encode(encoding) }, then: deliver)
    }

    static func isOffloaded(_ byteCount: Int) -> Bool { byteCount >= offloadedBytes }

    /// Sends the one response of a call, of any size, and keeps it while it waits for room.
    func reply(_ response: some Response, byteCount: Int, revision: Int64? = nil) {
        guard byteCount > EtcdCall.smallBytes else { return reply(response, revision: revision, reserving: byteCount) }
        let retry: () -> Void = { [self] in reply(response, byteCount: byteCount, revision: revision) }
        guard makeRoom(for: byteCount, orRetry: retry) else { return }
        send([response], byteCount: byteCount, revision: revision) { [self] in finish() }
    }
}
