import Bytes
import Raft
import StateMachine

/// The search for good bytes of a chunk, one source after the other. Uploads, reads, repair and scrub all get theirs so.
final class Fetch {
    enum Source {
        /// This node's file.
        case file
        /// The bytes that an upload or the writer has in hand.
        case memory
        /// Bytes that came with a request to hold them.
        case offer([UInt8])
        case member(Member)
    }

    enum Waiter {
        case hold(PendingHold)
        /// A client that wants this chunk.
        case client(ClientRequest.ID)
        case excerpt(Excerpt)
        case blocks(BlockRead)
        case repair
        case scrub
    }

    let id: Chunk.ID
    fileprivate var sources: [Source] = []
    fileprivate var waiters: [Waiter] = []
    /// The sources that were asked and have not answered.
    fileprivate var open = 0
    /// The names of the members that gave no answer.
    fileprivate var silent: [String] = []

    fileprivate init(_ id: Chunk.ID) { self.id = id }
}

struct Fetches {
    /// The time after which the next source is asked beside a member that does not answer, in milliseconds.
    static let patienceMilliseconds: UInt64 = 1_000

    /// Looked up.
    fileprivate var running: [Chunk.ID: Fetch] = [:]
    /// The questions to members, in the order in which patience with them ends.
    fileprivate var asked = FIFO<(fetch: Fetch, member: Member.Number, until: Instant)>()
    /// The members whose last answer was late, or did not come. They are asked last.
    fileprivate var slow: Set<Member.Number> = []

    /// In any order.
    var ids: [Chunk.ID] { Array(running.keys) }

    func isRunning(_ id: Chunk.ID) -> Bool { running[id] != nil }
}

extension Replica {
    /// Finds the bytes of a chunk, and keeps them if this disk should have them.
    func fetch(_ id: Chunk.ID, for waiter: Fetch.Waiter, now: Instant) {
        let fetch = contents.fetches.running[id] ?? Fetch(id)
        contents.fetches.running[id] = fetch
        fetch.waiters.append(waiter)
        var first: [Fetch.Source] = [.memory]
        if case .hold(let hold) = waiter, case .member(let header, _) = hold.asker {
            if !hold.request.bytes.isEmpty { first.append(.offer(hold.request.bytes)) }
            if let sender = raft.configuration.member(of: header.sender.instance) { first.append(.member(sender)) }
        }
        guard fetch.open == 0 else {
            if case .hold = waiter { fetch.sources = first + fetch.sources }
            return
        }
        // A file that the books do not know comes last: an operator may have copied it here.
        fetch.sources = contents.ledger.has(id) ? [.file] + first + otherMembers : first + otherMembers + [.file]
        tryNextSource(of: fetch, now: now)
    }

    /// Followers before the leader, whose time is dearest.
    private var otherMembers: [Fetch.Source] {
        let others = raft.configuration.members.filter { $0.instance != nil && $0.instance != identity.instance }
        let (slow, leader) = (contents.fetches.slow, raft.leader?.instance)
        let rank = { (member: Member) in slow.contains(member.number) ? 2 : member.instance == leader ? 1 : 0 }
        return others.sorted { rank($0) < rank($1) }.map(Fetch.Source.member)
    }

    private func tryNextSource(of fetch: Fetch, now: Instant) {
        guard !fetch.sources.isEmpty else {
            if fetch.open == 0 { finish(fetch, nil, now: now) }
            return
        }
        fetch.open += 1
        switch fetch.sources.removeFirst() {
        case .file: start(.read(fetch.id, isChecked: true), .file(fetch, since: now))
        case .memory: attemptEnded(fetch, bytesInMemory(of: fetch.id), now: now)
        case .offer(let bytes): start(.digest(bytes), .fetched(fetch))
        case .member(let member):
            let until = now.advanced(byMilliseconds: Fetches.patienceMilliseconds)
            contents.fetches.asked.append((fetch, member.number, until))
            contents.wake(at: until)
            ask(member, .fetch(fetch.id), .fetch(fetch, from: member))
        }
    }

    private func bytesInMemory(of id: Chunk.ID) -> [UInt8]? {
        contents.uploads.bytes(of: id) ?? contents.writer.bytes(of: id)
    }

    /// Asks further sources beside members that are slow.
    func driveFetches(now: Instant) {
        while let (fetch, member, until) = contents.fetches.asked.first {
            guard fetch.waiters.isEmpty || now >= until else { return contents.wake(at: until) }
            contents.fetches.asked.removeFirst()
            guard !fetch.waiters.isEmpty else { continue }
            contents.fetches.slow.insert(member)
            tryNextSource(of: fetch, now: now)
        }
    }

    func fetchAnswered(_ fetch: Fetch, by member: Member, _ response: ChunkResponse?, now: Instant) {
        if response == nil {
            contents.fetches.slow.insert(member.number)
            if !fetch.silent.contains(member.name) { fetch.silent.append(member.name) }
        } else {
            contents.fetches.slow.remove(member.number)
        }
        guard case .bytes(let bytes) = response, !fetch.waiters.isEmpty else {
            return attemptEnded(fetch, nil, now: now)
        }
        start(.digest(bytes), .fetched(fetch))
    }

    /// - Parameter bytes: known to be those of the chunk; `nil` if the source had none such.
    func attemptEnded(_ fetch: Fetch, _ bytes: [UInt8]?, now: Instant) {
        fetch.open -= 1
        guard !fetch.waiters.isEmpty else { return }
        if let bytes { finish(fetch, bytes, now: now) } else { tryNextSource(of: fetch, now: now) }
    }

    private func finish(_ fetch: Fetch, _ bytes: [UInt8]?, now: Instant) {
        let (id, waiters) = (fetch.id, fetch.waiters)
        (fetch.waiters, fetch.sources) = ([], [])
        contents.fetches.running[id] = nil
        contents.wake()
        let isMissing = contents.ledger[id]?.isMissing ?? false
        let isHeld = waiters.contains { if case .hold = $0 { true } else { false } }
        if let bytes, isMissing || isHeld { store(bytes, as: id, now: now) }
        contents.repair.note(id, isLost: bytes == nil && isMissing, silent: fetch.silent.sorted())
        let result =
            bytes.map(Answer.bytes)
            ?? .failed(.chunkMissing(reason: "\(Trouble.contentsLost(of: [], silent: fetch.silent))"))
        for waiter in waiters {
            switch waiter {
            case .hold(let hold): settle(hold, now: now)
            case .client(let request): answer(result, to: request)
            case .excerpt(let excerpt): add(result, to: excerpt)
            case .blocks(let read): packFetched(id, bytes, silent: fetch.silent, for: read, now: now)
            case .repair: contents.repair.running -= 1
            case .scrub: contents.scrub.isReading = false
            }
        }
    }

    // MARK: For other members

    /// Answers with what this node has itself, so that a search between two nodes that both lack a chunk ends.
    func serve(_ id: Chunk.ID, to header: PeerHeader, token: UInt64, now: Instant) {
        if let bytes = bytesInMemory(of: id) { return reply(.chunks(.bytes(bytes)), to: header, token: token) }
        guard contents.ledger.has(id) else { return reply(.chunks(.missing), to: header, token: token) }
        // The other member checks in any case.
        let isFresh = contents.ledger[id]?.checkedAt.map { now.milliseconds(since: $0) < Fetches.patienceMilliseconds }
        start(.read(id, isChecked: isFresh != true), .serving(id, since: now, header, token: token))
    }
}
