public import StateMachine

/// A response to `GET /v1/log`.
public struct LogResponse: Sendable {
    public let page: LogPage
    let bytes: [UInt8]

    public init(_ bytes: [UInt8]) throws {
        self.bytes = bytes
        do {
            page = try LogPage(decoding: bytes[...])
        } catch {
            throw BackupFailure("cannot read the cluster's log: \(error). Use raftctl of the nodes' release")
        }
    }
}
