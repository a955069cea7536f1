import Bytes
import Raft

/// The bodies of requests:
///
///     1 Hello          address (text), explicit (1), recipient's address (text), peers
///     2 RequestVote    last log position (16), flags (1): 1 pre-vote, 2 transfer
///     3 AppendEntries  previous position (16), leader's commit (8), count (varint), then each entry:
///                      term (8), kind (1), payload; the index is the previous one's plus one
///     4 Heartbeat      leader's commit (8), round (8)
///     5 ReadIndex      nothing
///     6 Propose        count (varint), then each command
///     7 InstallSnapshot, see `PeerCodec+Snapshots.swift`
///     8 TimeoutNow     nothing
///     9 Administer, see `PeerCodec+Administration.swift`
///    10 Heartbeat with the leader's view: as 4, then match (16), committed (16), fault tolerance (4)
///    11 ReadIndex that renews leases: count (varint), then each token (8)
///    12 Heartbeat of a leader whose entries are not confirmed: as 10, then the reason (text)
///    13 Chunks, see `PeerCodec+Chunks.swift`
///    14 LeaseTime      token (8)
///    15 Invite, see `PeerCodec+Invitations.swift`
///    16 Ping, see `PeerCodec+Pings.swift`
///    17 Suspend, see `PeerCodec+Invitations.swift`
///    18 JoinCheck      is a callback (1), then its address (text)
///    19 Affiliation    nothing
///    20 DataCheck      nothing
///    21 Withdraw       as 9
///
/// A position is index (8) and term (8). Peers are a count (varint), then each: named (1), node id (text) if named,
/// address (text).
extension PeerCodec {
    enum RequestKind: UInt8 {
        case hello = 1
        case requestVote = 2
        case appendEntries = 3
        case heartbeat = 4
        case readIndex = 5
        case propose = 6
        case installSnapshot = 7
        case timeoutNow = 8
        case administer = 9
        case heartbeatWithView = 10
        case renewLeases = 11
        case heartbeatWithObstacle = 12
        case chunks = 13
        case leaseTime = 14
        case invite = 15
        case ping = 16
        case suspend = 17
        case joinCheck = 18
        case affiliation = 19
        case dataCheck = 20
        case withdraw = 21
    }

    private enum VoteFlags {
        static let preVote: UInt8 = 1
        static let transfer: UInt8 = 2
    }

    /// The most leases that one message renews.
    public static let maximumRenewals = 1 << 20
    /// Term, kind and the length of an empty payload.
    private static let minimumEntrySize = 8 + 1 + 1
    /// The longest varint that the length of something within a frame can have, in bytes.
    static let maximumLengthSize = 4

    static func kind(of body: PeerRequest.Body) -> RequestKind {
        switch body {
        case .hello: .hello
        case .requestVote: .requestVote
        case .appendEntries: .appendEntries
        case .heartbeat(let heartbeat):
            if let view = heartbeat.view {
                view.obstacle == nil ? .heartbeatWithView : .heartbeatWithObstacle
            } else {
                .heartbeat
            }
        case .readIndex: .readIndex
        case .renewLeases: .renewLeases
        case .propose: .propose
        case .installSnapshot: .installSnapshot
        case .timeoutNow: .timeoutNow
        case .administer: .administer
        case .chunks: .chunks
        case .leaseTime: .leaseTime
        case .invite: .invite
        case .ping: .ping
        case .suspend: .suspend
        case .joinCheck(.affiliation): .affiliation
        case .joinCheck(.data): .dataCheck
        case .joinCheck: .joinCheck
        case .withdraw: .withdraw
        }
    }

    /// About the size of a body in bytes, so that its buffer is allocated once.
    static func sizeHint(of body: PeerRequest.Body) -> Int {
        switch body {
        case .appendEntries(let append):
            append.entries.reduce(64) { $0 + $1.payload.count + minimumEntrySize + maximumLengthSize }
        case .propose(let propose): propose.commands.reduce(64) { $0 + $1.count + maximumLengthSize }
        case .installSnapshot(let piece): 64 + piece.bytes.count
        case .renewLeases(let leases): 256 + leases.count * 8
        case .chunks(.hold(let hold)): 64 + hold.bytes.count
        case .hello, .requestVote, .heartbeat, .readIndex, .timeoutNow, .administer, .chunks, .leaseTime, .invite,
            .ping, .suspend, .joinCheck, .withdraw:
            256
        }
    }

    static func append(_ body: PeerRequest.Body, to writer: inout ByteWriter) {
        switch body {
        case .hello(let hello): append(hello, to: &writer)
        case .requestVote(let vote):
            append(vote.lastLog, to: &writer)
            let flags = (vote.isPreVote ? VoteFlags.preVote : 0) | (vote.isTransfer ? VoteFlags.transfer : 0)
            writer.append(flags)
        case .appendEntries(let message): append(message, to: &writer)
        case .heartbeat(let heartbeat):
            writer.append(heartbeat.leaderCommit)
            writer.append(heartbeat.round)
            if let view = heartbeat.view { append(view, to: &writer) }
        case .readIndex: break
        case .leaseTime(let token): writer.append(token)
        case .renewLeases(let leases): writer.append(leases: leases)
        case .propose(let propose): append(propose.commands, to: &writer)
        case .installSnapshot(let piece): append(piece, to: &writer)
        case .timeoutNow: break
        case .invite(let invitation): append(invitation, to: &writer)
        case .ping(let ping): append(ping, to: &writer)
        case .suspend(let request): append(request, to: &writer)
        case .joinCheck(.affiliation), .joinCheck(.data): break
        case .joinCheck(let check):
            writer.append(check != .target)
            if case .callback(let address) = check { writer.append(text: address, maximum: Member.maximumAddressSize) }
        case .chunks(let request): append(request, to: &writer)
        case .administer(let request), .withdraw(let request): append(request, to: &writer)
        }
    }

    static func readBody(
        _ kind: RequestKind, _ header: PeerHeader, from reader: inout FieldReader
    ) throws(Failure) -> PeerRequest.Body {
        switch kind {
        case .hello: return .hello(try readHello(from: &reader))
        case .requestVote:
            let lastLog = try readPosition("last log position", limit: header.term, from: &reader)
            let flags = try reader.flags("vote flags", known: VoteFlags.preVote | VoteFlags.transfer)
            let isPreVote = flags & VoteFlags.preVote != 0
            let isTransfer = flags & VoteFlags.transfer != 0
            return .requestVote(RequestVote(lastLog: lastLog, isPreVote: isPreVote, isTransfer: isTransfer))
        case .appendEntries: return .appendEntries(try readAppendEntries(header, from: &reader))
        case .heartbeat:
            let leaderCommit = try reader.uint64("leader's commit")
            return .heartbeat(Heartbeat(leaderCommit: leaderCommit, round: try reader.uint64("round")))
        case .heartbeatWithView, .heartbeatWithObstacle:
            let leaderCommit = try reader.uint64("leader's commit")
            let round = try reader.uint64("round")
            var view = try readLeaderView(header, from: &reader)
            if kind == .heartbeatWithObstacle {
                view.obstacle = try reader.text("obstacle", maximum: maximumReasonSize)
            }
            return .heartbeat(Heartbeat(leaderCommit: leaderCommit, round: round, view: view))
        case .readIndex: return .readIndex
        case .renewLeases: return .renewLeases(try reader.leases())
        case .propose: return .propose(Propose(commands: try readCommands(from: &reader)))
        case .installSnapshot: return .installSnapshot(try readInstallSnapshot(header, from: &reader))
        case .timeoutNow: return .timeoutNow
        case .invite: return .invite(try readInvitation(from: &reader))
        case .ping: return .ping(try readPing(from: &reader))
        case .suspend: return .suspend(try readSuspensionRequest(from: &reader))
        case .affiliation: return .joinCheck(.affiliation)
        case .dataCheck: return .joinCheck(.data)
        case .joinCheck:
            guard try reader.boolean("callback") else { return .joinCheck(.target) }
            return .joinCheck(.callback(address: try reader.text("address", maximum: Member.maximumAddressSize)))
        case .leaseTime: return .leaseTime(try reader.uint64("lease"))
        case .chunks: return .chunks(try readChunkRequest(from: &reader))
        case .administer: return .administer(try readAdminRequest(from: &reader))
        case .withdraw: return .withdraw(try readAdminRequest(from: &reader))
        }
    }

    // MARK: Heartbeat

    private static func append(_ view: LeaderView, to writer: inout ByteWriter) {
        append(view.match, to: &writer)
        append(view.committed, to: &writer)
        writer.append(UInt32(view.faultTolerance))
        if let obstacle = view.obstacle { writer.append(reason: obstacle) }
    }

    private static func readLeaderView(
        _ header: PeerHeader, from reader: inout FieldReader
    ) throws(Failure) -> LeaderView {
        let match = try readPosition("match", limit: header.term, from: &reader)
        let committed = try readPosition("committed", limit: header.term, from: &reader)
        let faultTolerance = try reader.uint32("fault tolerance")
        guard faultTolerance <= Configuration.maximumMembers else {
            throw .malformed("fault tolerance: \(faultTolerance) exceeds the limit of \(Configuration.maximumMembers)")
        }
        return LeaderView(match: match, committed: committed, faultTolerance: Int(faultTolerance))
    }

    // MARK: AppendEntries

    private static func append(_ message: AppendEntries, to writer: inout ByteWriter) {
        append(message.previous, to: &writer)
        writer.append(message.leaderCommit)
        writer.append(count: message.entries.count, maximum: AppendEntries.maximumEntries)
        var index = message.previous.index
        for entry in message.entries {
            index += 1
            invariant(entry.index == index, "entry \(entry.position) where index \(index) belongs")
            let (term, kind, payload) = (entry.term, entry.kind, entry.payload)
            writer.bytes.append(atMost: 9 + UInt64(payload.count).varintByteCount + payload.count) { output in
                output.append(word: term)
                output.append(kind.rawValue)
                output.appendLengthPrefixed(payload.span)
            }
        }
    }

    private static func readAppendEntries(
        _ header: PeerHeader, from reader: inout FieldReader
    ) throws(Failure) -> AppendEntries {
        let previous = try readPosition("previous position", limit: header.term, from: &reader)
        let leaderCommit = try reader.uint64("leader's commit")
        let count = try reader.count("entries", maximum: AppendEntries.maximumEntries, minimumSize: minimumEntrySize)
        var entries: [LogEntry] = []
        entries.reserveCapacity(count)
        // The first entry of a log is of term 1 at least.
        var lowestTerm = max(previous.term, 1)
        for offset in 0..<LogIndex(count) {
            let term = try reader.uint64("entry's term")
            guard term >= lowestTerm, term <= header.term else {
                throw .malformed("entry's term: \(term) is not \(lowestTerm) to \(header.term)")
            }
            let code = try reader.byte("entry's kind")
            guard let kind = LogEntry.Kind(rawValue: code) else { throw .malformed("entry's kind: \(code) is unknown") }
            let payload = try reader.bytes("entry's payload")
            if kind == .configuration { try check(configuration: payload) }
            entries.append(LogEntry(term: term, index: previous.index + 1 + offset, kind: kind, payload: payload))
            lowestTerm = term
        }
        return AppendEntries(previous: previous, entries: entries, leaderCommit: leaderCommit)
    }

    /// The engine puts a configuration in force as soon as it is appended: too late to find out that it is none.
    private static func check(configuration payload: [UInt8]) throws(Failure) {
        do throws(Failure) {
            _ = try ConfigurationCodec.decode(payload)
        } catch {
            throw .malformed("entry's configuration: \(error)")
        }
    }

    // MARK: Propose

    private static func readCommands(from reader: inout FieldReader) throws(Failure) -> [[UInt8]] {
        let count = try reader.count("commands", maximum: maximumCommands, minimumSize: 1)
        var commands: [[UInt8]] = []
        commands.reserveCapacity(count)
        for _ in 0..<count { commands.append(try reader.bytes("command")) }
        return commands
    }

    // MARK: Hello

    private static func append(_ hello: Hello, to writer: inout ByteWriter) {
        writer.append(text: hello.address, maximum: Member.maximumAddressSize)
        writer.append(hello.isAddressExplicit)
        writer.append(text: hello.recipientAddress, maximum: Member.maximumAddressSize)
        append(hello.peers, to: &writer)
    }

    private static func readHello(from reader: inout FieldReader) throws(Failure) -> Hello {
        let address = try reader.text("address", maximum: Member.maximumAddressSize)
        let isExplicit = try reader.boolean("explicit")
        let recipientAddress = try reader.text("recipient's address", maximum: Member.maximumAddressSize)
        let peers = try readPeers(from: &reader)
        return Hello(address: address, isAddressExplicit: isExplicit, recipientAddress: recipientAddress, peers: peers)
    }

    static func append(_ peers: [PeerSpecification], to writer: inout ByteWriter) {
        writer.append(count: peers.count, maximum: Configuration.maximumMembers)
        for peer in peers {
            writer.append(peer.nodeID != nil)
            if let nodeID = peer.nodeID { writer.append(text: nodeID, maximum: Member.maximumNodeIDSize) }
            writer.append(text: peer.address, maximum: Member.maximumAddressSize)
        }
    }

    static func readPeers(from reader: inout FieldReader) throws(Failure) -> [PeerSpecification] {
        // A nameless peer takes a flag, a length and one byte at least.
        let count = try reader.count("peers", maximum: Configuration.maximumMembers, minimumSize: 3)
        var peers: [PeerSpecification] = []
        peers.reserveCapacity(count)
        for _ in 0..<count {
            let isNamed = try reader.boolean("peer's flags")
            let nodeID = isNamed ? try reader.text("peer's node id", maximum: Member.maximumNodeIDSize) : nil
            let address = try reader.text("peer's address", maximum: Member.maximumAddressSize)
            peers.append(PeerSpecification(nodeID: nodeID, address: address))
        }
        return peers
    }
}
