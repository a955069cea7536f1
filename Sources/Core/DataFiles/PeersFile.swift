import Bytes
public import Raft

/// `raft_peers`: one JSON object from node id (the address of a member whose id is not known yet) to `host:port`, for people,
/// for tools, and to recognize a renamed member. The configuration in the log is what counts.
public enum PeersFile {
    public static let path = "raft_peers"

    /// One entry of the file.
    public struct Peer: Sendable, Equatable {
        /// The node id, or the address again.
        public let name: String
        public let address: String

        public init(name: String, address: String) {
            self.name = name
            self.address = address
        }
    }

    /// If an id is another member's address, only the first of the two is written.
    public static func encode(_ members: [Member]) -> [UInt8] {
        var object = JSONObject()
        for member in members where object[member.name] == nil { object[member.name] = .string(member.address) }
        return JSONValue.object(object).encoded + [UInt8(ascii: "\n")]
    }

    /// The peers in the order of the file.
    public static func decode(_ bytes: [UInt8]) throws(CorruptionError) -> [Peer] {
        var peers: [Peer] = []
        for member in try ChecksummedDocument.parse(bytes, path: path).members {
            guard let address = member.value.string else {
                throw CorruptionError(path: path, offset: 0, reason: "the address of \(member.key) is not a string")
            }
            peers.append(Peer(name: member.key, address: address))
        }
        return peers
    }

    /// Replaces the file, atomically.
    public static func operations(for members: [Member]) -> [DiskOperation] {
        ReplacedFile.replace(path, with: encode(members))
    }
}
