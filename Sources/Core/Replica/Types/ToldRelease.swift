public import Raft

/// The release of a node, as `GET /raft/report` tells it.
public struct ToldRelease: Sendable {
    /// Such as `0.4.0`.
    public let version: String
    /// The contents of the log that its `FORMAT` permits; `nil` before release 0.4.
    public let logContents: FormatFile.LogContents?

    public init(version: String, logContents: FormatFile.LogContents?) {
        self.version = version
        self.logContents = logContents
    }
}
