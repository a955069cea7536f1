import Bytes
import DataFiles
import Diagnostics
import PeerProtocol
public import Raft
import ReplicaTypes

/// The search for intact bytes of a chunk, one source after another. Holds, reads, repair and scrubbing all use it.
final class Fetch {
    enum Source {
        /// This node's file.
        case file
        /// The bytes of a running upload, or of a queued write.
        case memory
        /// Bytes that came with a request to hold them.
        case inline([UInt8])
        case member(Member)
    }

    enum Waiter {
        case hold(PendingHold)
        case client(ClientRequest.ID)
        case excerpt(Excerpt)
        case blocks(BlockRead)
        case repair(size: Int)
        case scrubber
    }

    let id: Chunk.ID
    fileprivate var sources: [Source] = []
    /// Empty once it has finished.
    fileprivate var waiters: [Waiter] = []
    /// The sources that have not responded yet.
    fileprivate var inFlight: Int = 0
    /// The members among them.
    fileprivate var awaited: [Member.Number] = []
    /// The names of the members that gave no response.
    fileprivate var unreachable: [String] = []

    fileprivate init(_ id: Chunk.ID) { self.id = id }
}

struct Fetches {
    /// The time without progress after which the next source is tried in addition to a member, in milliseconds.
    static let hedgeMilliseconds: UInt64 = 1_000

    /// Never iterated.
    fileprivate var running: [Chunk.ID: Fetch] = [:]
    /// The requests to members, in the order of their deadlines.
    fileprivate var requests: Deque<(fetch: Fetch, member: Member.Number, deadline: Instant)> = Deque()
    /// The members whose last response was late or missing. They are tried last.
    fileprivate var slow: Set<Member.Number> = []
    /// The time at which bytes last arrived from each member, which responds in order. Never iterated.
    fileprivate var lastProgress: [Member.Number: Instant] = [:]

    /// In any order.
    var ids: [Chunk.ID] { Array(running.keys) }

    func isRunning(_ id: Chunk.ID) -> Bool { running[id] != nil }
}

extension ChunkStore {
    /// Finds the bytes of a chunk, and stores them if this disk should have them.
    func fetch(_ id: Chunk.ID, for waiter: Fetch.Waiter, _ view: ClusterView) {
        let fetch: Fetch = fetches.running[id] ?? Fetch(id)
        fetches.running[id] = fetch
        fetch.waiters.append(waiter)
        var first: [Fetch.Source] = [.memory]
        if case .hold(let hold) = waiter, case .member(let header, _) = hold.sender {
            if !hold.request.bytes.isEmpty { first.append(.inline(hold.request.bytes)) }
            if let sender = view.configuration.member(of: header.sender.instance) { first.append(.member(sender)) }
        }
        guard fetch.inFlight == 0 else {
            if case .hold = waiter { fetch.sources = first + fetch.sources }
            return
        }
        // A file that the ledger does not know comes last: an operator may have copied it here.
        fetch.sources = ledger.has(id) ? [.file] + first + otherMembers(view) : first + otherMembers(view) + [.file]
        tryNextSource(of: fetch, view)
    }

    /// Followers come before the leader, which is the busiest.
    private func otherMembers(_ view: ClusterView) -> [Fetch.Source] {
        let others = view.configuration.members.filter { $0.instance != nil && $0.instance != identity.instance }
        func rank(_ member: Member) -> Int {
            fetches.slow.contains(member.number) ? 2 : member.instance == view.leader ? 1 : 0
        }
        return others.sorted { rank($0) < rank($1) }.map(Fetch.Source.member)
    }

    private func tryNextSource(of fetch: Fetch, _ view: ClusterView) {
        guard !fetch.sources.isEmpty else {
            if fetch.inFlight == 0 { finish(fetch, nil, view) }
            return
        }
        fetch.inFlight += 1
        switch fetch.sources.removeFirst() {
        case .file: startJob(.read(fetch.id, isChecked: true), for: .file(fetch, since: view.now))
        case .memory: sourceAnswered(fetch, bytesInMemory(of: fetch.id), view)
        case .inline(let bytes): startJob(.digest(bytes), for: .fetched(fetch))
        case .member(let member):
            fetch.awaited.append(member.number)
            watch(fetch, at: member.number, now: view.now)
            send(.fetch(fetch.id), to: member, for: .fetch(fetch, from: member))
        }
    }

    private func bytesInMemory(of id: Chunk.ID) -> [UInt8]? { uploads.bytes(of: id) ?? writer.bytes(of: id) }

    private func watch(_ fetch: Fetch, at member: Member.Number, now: Instant) {
        let deadline: Instant = now.advanced(byMilliseconds: Fetches.hedgeMilliseconds)
        fetches.requests.append((fetch, member, deadline))
        wake(at: deadline)
    }

    /// Takes the news that a part of a member's response to a fetch has arrived.
    public func noteFetchProgress(of member: Member.Number, now: Instant) { fetches.lastProgress[member] = now }

    /// Tries further sources in addition to members that deliver nothing.
    func driveFetches(_ view: ClusterView) {
        while let (fetch, member, deadline) = fetches.requests.first {
            guard fetch.waiters.isEmpty || view.now >= deadline else { return wake(at: deadline) }
            fetches.requests.removeFirst()
            guard !fetch.waiters.isEmpty, fetch.awaited.contains(member) else { continue }
            if let progress = fetches.lastProgress[member],
                view.now.milliseconds(since: progress) < Fetches.hedgeMilliseconds
            {
                watch(fetch, at: member, now: view.now)
                continue
            }
            fetches.slow.insert(member)
            tryNextSource(of: fetch, view)
        }
    }

    func fetchAnswered(_ fetch: Fetch, by member: Member, _ response: ChunkResponse?, _ view: ClusterView) {
        fetch.awaited.removeAll { $0 == member.number }
        if response == nil {
            fetches.slow.insert(member.number)
            if !fetch.unreachable.contains(member.name) { fetch.unreachable.append(member.name) }
        } else {
            fetches.slow.remove(member.number)
            noteFetchProgress(of: member.number, now: view.now)
        }
        guard case .bytes(let bytes) = response, !fetch.waiters.isEmpty else { return sourceAnswered(fetch, nil, view) }
        startJob(.digest(bytes), for: .fetched(fetch))
    }

    /// - Parameter bytes: verified; `nil` if the source has no intact copy.
    func sourceAnswered(_ fetch: Fetch, _ bytes: [UInt8]?, _ view: ClusterView) {
        fetch.inFlight -= 1
        guard !fetch.waiters.isEmpty else { return }
        if let bytes { finish(fetch, bytes, view) } else { tryNextSource(of: fetch, view) }
    }

    private func finish(_ fetch: Fetch, _ bytes: [UInt8]?, _ view: ClusterView) {
        let id: Chunk.ID = fetch.id
        let waiters: [Fetch.Waiter] = fetch.waiters
        fetch.waiters = []
        fetch.sources = []
        fetches.running[id] = nil
        wake()
        let isMissing: Bool = ledger[id]?.isMissing ?? false
        let holds: [Hold] = waiters.compactMap { if case .hold(let hold) = $0 { hold.request } else { nil } }
        if let bytes, isMissing || !holds.isEmpty {
            enqueue(bytes, as: id, isRewrite: holds.contains(where: \.isRewrite), now: view.now)
        }
        repair.note(id, isLost: bytes == nil && isMissing, unreachable: fetch.unreachable.sorted())
        let result: Answer =
            bytes.map(Answer.bytes)
            ?? .failed(.chunkMissing(reason: "\(Trouble.contentsLost(of: [], silent: fetch.unreachable))"))
        for waiter in waiters {
            switch waiter {
            case .hold(let hold): settle(hold, view)
            case .client(let request): answer(result, to: request)
            case .excerpt(let excerpt): chunkFetched(result, for: excerpt)
            case .blocks(let read): packFetched(id, bytes, unreachable: fetch.unreachable, for: read, view)
            case .repair(let size): repair.running = (repair.running.count - 1, repair.running.bytes - size)
            case .scrubber: scrubber.isReading = false
            }
        }
    }

    /// Responds only with local bytes, so that a search between two nodes that both lack a chunk ends.
    func serveFetch(of id: Chunk.ID, to header: PeerHeader, token: UInt64, now: Instant) {
        if let bytes = bytesInMemory(of: id) { return reply(.bytes(bytes), to: header, token: token) }
        guard ledger.has(id) else { return reply(.missing, to: header, token: token) }
        // The other member verifies it in any case.
        let isFresh: Bool? = ledger[id]?.verifiedAt.map { now.milliseconds(since: $0) < Fetches.hedgeMilliseconds }
        startJob(.read(id, isChecked: isFresh != true), for: .serving(id, since: now, header, token: token))
    }
}
