import DataFiles
import Raft
import ReplicaTypes
import StateMachine

/// The chunks of a heap, or the packs of a batch, on their way from this node to the disks of a majority.
final class Upload {
    /// A chunk that is in memory until a majority holds it.
    final class Part {
        let bytes: [UInt8]
        /// The request that waits for that.
        let request: ClientRequest.ID?
        /// `nil` until a worker has computed it.
        var digest: ContentDigest?
        /// The number of chunks up to and including this one; `nil` until it is among them.
        var end: Int?

        init(_ bytes: [UInt8], request: ClientRequest.ID?) {
            self.bytes = bytes
            self.request = request
        }
    }

    /// The entry that is logged at the end.
    struct Write {
        enum Phase {
            case waiting
            /// The store's owner has it, and answers the request.
            case started
            case ended
        }

        let request: ClientRequest.ID
        let operation: Operation
        let key: IdempotencyKey?
        var phase: Phase = .waiting
        var notBefore: Instant = .zero
    }

    /// The progress of one member. Chunks are counted from the first on.
    struct Holder {
        enum Obstacle {
            case noSpace(reason: String)
            case unreachable
        }

        /// The chunks that it was asked to hold, and those that it holds under the upload's sweep.
        var requested: Int = 0
        private(set) var held: Int = 0
        /// The most that it has held under any sweep.
        private(set) var everHeld: Int = 0
        /// Positions beyond `held` that it holds.
        private var ahead: Set<Int> = []
        /// Responses to requests of earlier rounds do not count.
        private(set) var round: Int = 0
        private(set) var obstacle: Obstacle?
        private(set) var pauseEnd: Instant = .zero

        mutating func confirm(_ position: Int) {
            ahead.insert(position)
            while ahead.remove(held) != nil { held += 1 }
            guard held > everHeld else { return }
            everHeld = held
            obstacle = nil
        }

        /// It has not confirmed a chunk: the following requests are no renewals.
        mutating func fail(_ obstacle: Obstacle, until end: Instant) {
            self.obstacle = obstacle
            pauseEnd = end
            everHeld = held
            restart(at: held)
        }

        /// Begins another round at this chunk.
        mutating func restart(at position: Int) {
            requested = position
            held = position
            ahead = []
            round += 1
        }
    }

    /// A request to a holder.
    struct HoldRequest {
        let upload: Upload
        let holder: InstanceID
        let position: Int
        let round: Int
        /// The bytes that it takes of the window.
        let weight: Int
    }

    /// Increases with every upload of this node.
    let number: UInt64
    /// `nil` for an upload of one request.
    let transfer: ContentsRequest.Transfer?
    var parts: [Part] = []
    var chunks: [Chunk] = []
    var digest: ContentDigest?
    var write: Write? { didSet { hasChanged = true } }
    /// True if the next tick may find work for it. The others wait for ``Uploads/nextCheck``.
    var hasChanged = true
    /// True for packs. Their submitter logs them, and ends the upload.
    var isPacks: Bool = false
    /// See ``PeerProtocol/Hold/isRewrite``.
    var isRewrite: Bool = false
    /// Looked up; iterated only where the order does not show.
    var holders: [InstanceID: Holder] = [:]
    /// The sweep under which all holds in `holders` were requested.
    private(set) var sweep: UInt64 = 0
    /// The time since which its client has waited without progress.
    var waitingSince: Instant = .zero
    /// The time at which a member last stored one of its chunks.
    var lastStored: Instant = .zero
    /// The response to all further requests, once it has ended.
    var ending: Answer? { didSet { hasEnded = true } }
    /// Cheaper to read than `ending`, which would be copied.
    private(set) var hasEnded = false

    init(number: UInt64, transfer: ContentsRequest.Transfer?) {
        self.number = number
        self.transfer = transfer
    }

    var isAwaited: Bool { !parts.isEmpty || write != nil }

    /// Requests all holds again after a sweep, so that a slow upload survives any number of them.
    func renew(under latest: UInt64) {
        guard latest > sweep else { return }
        sweep = latest
        for instance in holders.keys { holders[instance]?.restart(at: 0) }
    }

    /// The members that hold the first `count` chunks.
    func holders(of count: Int, in configuration: Configuration) -> [InstanceID] {
        configuration.members.compactMap(\.instance).filter { holders[$0]?.held ?? 0 >= count }
    }

    func isHeld(through count: Int, in configuration: Configuration) -> Bool {
        holders(of: count, in: configuration).count(where: configuration.isVoter) >= configuration.quorum
    }
}

/// The uploads at this node.
struct Uploads {
    /// The requests in flight to one member. Their limit bounds its memory, and the wait of a small upload.
    struct Window {
        static let maximumCount: Int = 64
        static let maximumBytes: Int = 8 << 20

        var count: Int = 0
        var bytes: Int = 0
        /// The number of the upload that had the last turn.
        var last: UInt64 = 0
    }

    /// No further upload starts while there are so many, or their parts have so many bytes.
    static let maximumCount: Int = 2048
    static let maximumBytes: Int = 192 << 20

    /// Ascending by number.
    var all: [Upload] = []
    /// The time at which all uploads are visited, for their time limits and for changes of the members.
    var nextCheck = Instant.zero
    /// The size of all parts.
    var byteCount: Int = 0
    /// The last time that a member had no space for a chunk.
    var rejectedAt: Instant?
    /// Never iterated.
    var windows: [InstanceID: Window] = [:]
    /// The bytes of all parts, and how many parts have them; looked up.
    private var inMemory: [Chunk.ID: (bytes: [UInt8], count: Int)] = [:]

    func bytes(of id: Chunk.ID) -> [UInt8]? { inMemory[id]?.bytes }

    /// Makes chunks of the parts whose digests are known, in their order. An empty part is no chunk.
    mutating func takeDigests(of upload: Upload) {
        for part in upload.parts where part.end == nil {
            guard let digest = part.digest else { return }
            if !part.bytes.isEmpty { upload.chunks.append(Chunk(id: digest, size: part.bytes.count)) }
            if upload.transfer == nil { upload.digest = digest }
            part.end = upload.chunks.count
            inMemory[digest, default: (part.bytes, 0)].count += 1
        }
    }

    mutating func removeFirstPart(of upload: Upload) -> Upload.Part {
        let part = upload.parts.removeFirst()
        byteCount -= part.bytes.count
        if part.end != nil, let digest = part.digest, let (bytes, count) = inMemory[digest] {
            inMemory[digest] = count > 1 ? (bytes, count - 1) : nil
        }
        return part
    }
}
