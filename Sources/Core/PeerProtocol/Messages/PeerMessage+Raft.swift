public import Raft

// Conversions between the engine's messages and those on the wire.

extension PeerRequest {
    public init(_ request: RaftRequest) {
        let body: Body =
            switch request.body {
            case .requestVote(let vote): .requestVote(vote)
            case .appendEntries(let append): .appendEntries(append)
            case .heartbeat(let heartbeat): .heartbeat(heartbeat)
            case .timeoutNow: .timeoutNow
            }
        self.init(header: request.header, body: body)
    }
}

extension PeerResponse {
    public init(_ response: RaftResponse) {
        let body: Body =
            switch response.body {
            case .requestVote(let vote): .requestVote(vote)
            case .appendEntries(let append): .appendEntries(append)
            case .heartbeat(let heartbeat): .heartbeat(heartbeat)
            case .timeoutNow: .timeoutNow
            case .refused(let refusal): .refused(refusal)
            }
        self.init(header: response.header, body: body)
    }
}
