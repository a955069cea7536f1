import Members
import Raft
import Reactor
import Transport

/// Chooses among the addresses of the name in `--join`, which may stand for all nodes, including this one.
struct JoinAddresses {
    /// The rejected joins after which another node is asked. Nodes that wait for each other need that long to choose
    /// the one that adds the others.
    private static let patience = 4

    /// The node that has responded to the last hello, and gets the requests that follow from it.
    private(set) var chosen: SocketAddress?
    private var rejections = 0

    /// Takes the response to a hello. Returns true if it came from this node itself, and `client` now prefers another.
    mutating func skips(_ header: PeerHeader, own: InstanceID, of client: HTTPClient) -> Bool {
        chosen = client.reachedAddress
        let isItself = header.sender.instance == own
        guard isItself || header.clusterID == .none || rejections >= Self.patience,
            let next = client.otherAddresses.first
        else { return false }
        rejections = 0
        client.prefer(next)
        return isItself
    }

    mutating func note(_ answer: JoinAnswer) { rejections = answer == .accepted ? 0 : rejections + 1 }
}
