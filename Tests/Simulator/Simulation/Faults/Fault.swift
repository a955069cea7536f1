public import Links

/// Something that goes wrong, with all that is left to chance decided. Places count from 0, times are in microseconds unless said.
public enum Fault: Sendable, Equatable {
    /// The node that a fault hits.
    public enum Target: Sendable, Equatable, CustomStringConvertible {
        case node(Int)
        /// The leader at that time, else the node.
        case leader(else: Int)

        public var description: String {
            switch self {
            case .node(let place): "n\(place + 1)"
            case .leader(let place): "the leader (else n\(place + 1))"
            }
        }
    }

    case delay(microseconds: ClosedRange<UInt64>, timeout: UInt64)
    case loss(requests: Double, answers: Double)
    case duplication(rate: Double)
    case reordering(microseconds: ClosedRange<UInt64>)
    /// A slow link between two nodes, in both directions.
    case slowLink(Int, Int, microseconds: ClosedRange<UInt64>)
    case isolation(Target)
    case oneWayCut(from: Int, to: Int)
    /// The node cannot open connections of one kind any more: a look-up fails, a certificate has expired, a firewall was changed.
    case refusedChannel(Target, Channel)
    /// Cuts these nodes off from all others.
    case split([Int])
    /// The node is told that its leader's port refuses, though the leader lives: a firewall that rejects.
    case falseRefusal(at: Int)
    case slowDisk(Target, microseconds: ClosedRange<UInt64>)
    case noSpace(Int)
    /// The next sync fails, and with it the process.
    /// - Parameter reboots: whether its machine loses power before the next start; what the kernel kept in memory is gone then.
    case syncFailure(Target, reboots: Bool)
    /// One bit of a sealed batch on the node's disk flips while the node is down.
    case bitRot(Int, seed: UInt64)
    /// The node loses its whole disk.
    case wipe(Int)
    /// A bit of one of its chunks flips.
    case rottenChunk(Int, seed: UInt64)
    /// It loses all its chunks, running or not.
    case lostChunks(Int)
    case clockSkew(Int, milliseconds: Int64)
    case clockJump(Int, milliseconds: Int64)
    /// - Parameter rate: local microseconds a second
    case clockRate(Int, rate: UInt64)
    case pause(Target)
    /// - Parameter afterTurn: whether it happens when the node's next turn has sent what it led to
    case crash(Target, afterTurn: Bool)
    case crashOfAll
    /// A crash, and another while the node repairs its log.
    case interruptedStart(Int)
    /// The process dies, its machine does not: its port refuses.
    case kill(Target)
    case stop(Target)
    case join(Int, via: Int, asLearner: Bool)
    case leave(Target, asking: Int)
    case transfer(to: Int, asking: Int)
    /// An operator adds the node again with its present address, which must change nothing.
    case restatement(Int, asking: Int)
    /// The disk of the node, a follower, loses entries that were synced. No other fault happens until the node has them back.
    case forgetfulDisk(Int)
    /// The node loses power as soon as a leader has changed the voters, before that is committed.
    case deathInChange(Int)

    public var kind: FaultKind {
        switch self {
        case .delay: .delay
        case .loss: .loss
        case .duplication: .duplication
        case .reordering: .reordering
        case .slowLink: .slowLink
        case .isolation: .isolation
        case .oneWayCut: .oneWayCut
        case .split: .split
        case .falseRefusal: .falseRefusal
        case .slowDisk: .slowDisk
        case .noSpace: .noSpace
        case .syncFailure: .syncFailure
        case .bitRot: .bitRot
        case .wipe: .wipe
        case .rottenChunk: .rottenChunk
        case .lostChunks: .lostChunks
        case .clockSkew: .clockSkew
        case .clockJump: .clockJump
        case .clockRate: .clockRate
        case .pause: .pause
        case .crash: .crash
        case .crashOfAll: .crashOfAll
        case .interruptedStart: .interruptedStart
        case .kill: .kill
        case .stop: .stop
        case .join: .join
        case .leave: .leave
        case .transfer: .transfer
        case .restatement: .restatement
        case .forgetfulDisk: .forgetfulDisk
        case .deathInChange: .deathInChange
        case .refusedChannel: .refusedChannel
        }
    }
}

extension Fault: CustomStringConvertible {
    public var description: String {
        switch self {
        case .delay(let range, let timeout): "messages take \(range) µs, senders wait \(timeout) µs"
        case .loss(let requests, let answers): "requests are lost at \(requests), answers at \(answers)"
        case .duplication(let rate): "requests come twice at \(rate)"
        case .reordering(let range): "messages overtake each other, taking \(range) µs"
        case .slowLink(let one, let other, let range): "n\(one + 1) and n\(other + 1) are \(range) µs further apart"
        case .isolation(let target): "\(target) is cut off"
        case .oneWayCut(let from, let to): "nothing of n\(from + 1) reaches n\(to + 1)"
        case .refusedChannel(let target, let channel): "\(target) opens no connection for \(channel)"
        case .split(let group): "\(group.map { "n\($0 + 1)" }.joined(separator: ", ")) cut off from the others"
        case .falseRefusal(let node): "n\(node + 1) is told that its leader's port refuses"
        case .slowDisk(let target, let range): "the disk of \(target) takes \(range) µs a job"
        case .noSpace(let node): "the disk of n\(node + 1) is full"
        case .syncFailure(let target, let reboots): "a sync of \(target) fails\(reboots ? ", and its power goes" : "")"
        case .bitRot(let node, _): "a bit of n\(node + 1) rots"
        case .rottenChunk(let node, _): "a chunk of n\(node + 1) rots"
        case .lostChunks(let node): "n\(node + 1) loses its folder of chunks"
        case .wipe(let node): "n\(node + 1) loses its disk"
        case .clockSkew(let node, let milliseconds): "the wall clock of n\(node + 1) is off by \(milliseconds) ms"
        case .clockJump(let node, let milliseconds): "the wall clock of n\(node + 1) jumps by \(milliseconds) ms"
        case .clockRate(let node, let rate): "the clock of n\(node + 1) runs at \(rate) µs a second"
        case .pause(let target): "\(target) takes no turn"
        case .crash(let target, let afterTurn): "\(target) loses power\(afterTurn ? " after its next turn" : "")"
        case .crashOfAll: "all nodes lose power"
        case .interruptedStart(let node): "n\(node + 1) loses power, and again while it starts"
        case .kill(let target): "the process of \(target) is killed"
        case .stop(let target): "\(target) is stopped in order"
        case .join(let node, let member, let asLearner):
            "n\(node + 1) joins by n\(member + 1)\(asLearner ? " as a learner" : "")"
        case .leave(let target, let asked): "n\(asked + 1) is asked to take \(target) out"
        case .transfer(let node, let asked): "n\(asked + 1) is asked to have n\(node + 1) lead"
        case .restatement(let node, let asked): "n\(asked + 1) is asked to let n\(node + 1) in, which is a member"
        case .forgetfulDisk(let node): "the disk of n\(node + 1) forgets what it synced last"
        case .deathInChange(let node): "n\(node + 1) loses power once the voters have changed"
        }
    }
}

/// The kinds of faults. Each run has only some of them, since a fault that is always there may hide other bugs.
public enum FaultKind: String, CaseIterable, Sendable {
    // The network.
    case delay = "delay"
    case loss = "loss"
    case duplication = "duplication"
    case reordering = "reordering"
    case slowLink = "slow link"
    case isolation = "isolated node"
    case oneWayCut = "one-way cut"
    case split = "split"
    case falseRefusal = "false leaderRefused"

    // Disks.
    case slowDisk = "slow disk"
    case noSpace = "no space"
    case syncFailure = "failed sync"
    case bitRot = "bit-rot"
    case wipe = "wiped disk"

    // Clocks.
    case clockSkew = "clock skew"
    case clockJump = "clock jump"
    case clockRate = "clock rate"

    // Processes and machines.
    case pause = "pause"
    case crash = "crash"
    case crashOfAll = "crash of all"
    case interruptedStart = "crash while starting"
    case kill = "kill, true leaderRefused"
    case stop = "orderly stop"

    // Operators.
    case join = "join"
    case leave = "leave"
    case transfer = "transfer"
    case restatement = "join of a member"

    // Moments that chance alone seldom meets.
    case forgetfulDisk = "disk that forgets"
    case deathInChange = "death in a change of voters"

    // At the end, since the place of a kind decides about its chances.
    case refusedChannel = "refused channel"
    case rottenChunk = "rotten chunk"
    case lostChunks = "lost chunks"

    /// The kinds whose names begin with `prefix`.
    static func named(_ prefix: String) -> [FaultKind] { allCases.filter { $0.rawValue.hasPrefix(prefix) } }

    /// The time between two of a kind, in milliseconds, in a run where they are frequent; in others they are rarer.
    var shortestGap: UInt64 {
        switch self {
        case .bitRot, .wipe, .forgetfulDisk, .lostChunks: 7_000
        case .crashOfAll: 6_000
        case .clockSkew, .clockRate, .syncFailure, .noSpace, .split, .interruptedStart, .refusedChannel: 2_500
        case .delay, .loss, .duplication, .reordering, .slowLink, .slowDisk, .pause, .kill, .stop, .clockJump: 1_200
        case .isolation, .oneWayCut, .falseRefusal, .crash, .join, .leave, .transfer, .restatement, .deathInChange,
            .rottenChunk:
            700
        }
    }

    /// The number of runs in a hundred that have it on.
    var percent: Int {
        switch self {
        case .clockSkew, .clockRate, .crashOfAll, .split, .interruptedStart, .stop, .restatement: 30
        case .bitRot, .wipe: 35
        default: 45
        }
    }
}
