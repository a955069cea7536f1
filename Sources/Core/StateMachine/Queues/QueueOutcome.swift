import Bytes

/// The result of a ``QueueCommand``.
public enum QueueOutcome: Sendable, Equatable {
    /// For each job, false if one with its ID was there and stays.
    case added([Bool], revision: UInt64)
    case claimed(ClaimOutcome)
    case retried(Bool)
    /// `hasMore` is true if other jobs may have the prefix.
    case cancelled(count: UInt64, hasMore: Bool)

    /// The bytes that it takes beside those of a plain outcome.
    var extraByteCount: Int {
        switch self {
        case .added(let flags, _): flags.count
        case .claimed(let claim): (claim.taken + claim.setAside).reduce(64 + claim.effects.count) { $0 + 40 + $1.count }
        case .retried, .cancelled: 0
        }
    }
}

/// The result of a claim. It names the jobs only, since the retry tables keep it: their data is read afterwards.
public struct ClaimOutcome: Sendable, Equatable {
    /// The effect of an ``AttemptOutcome`` on its job.
    public enum Effect: UInt8, Sendable, CaseIterable {
        case done = 1
        case waiting, failed
        /// The attempt was over already, or the job was cancelled or replaced.
        case stale
    }

    /// The index of the claim's entry, which is the token of its leases.
    public let token: UInt64
    public internal(set) var effects: [Effect] = []
    public internal(set) var taken: [[UInt8]] = []
    /// The jobs that it has set aside for their deaths.
    public internal(set) var setAside: [[UInt8]] = []
}

// The bytes of the outcome of a change of a queue, in the notation of QueueCommand.swift.
//
//     kind           u8   1: added, 2: claimed, 3: retried, 4: cancelled
//       added        n × flag, revision
//       claimed      token, n × effect u8, n × id (taken), n × id (set aside)
//       retried      flag
//       cancelled    count, flag
extension QueueOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .added(let flags, let revision): writer.append(kind: 1, Counted(flags), revision)
        case .claimed(let claim):
            writer.append(
                kind: 2, claim.token, claim.effects.map(\.rawValue), Counted(claim.taken), Counted(claim.setAside))
        case .retried(let isRetried): writer.append(kind: 3, isRetried)
        case .cancelled(let count, let hasMore): writer.append(kind: 4, count, hasMore)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        switch try reader.readUInt8() {
        case 1:
            let flags = try reader.readList(minimumSize: 1) { reader throws(ByteReader.Failure) in try reader.readFlag()
            }
            self = .added(flags, revision: try reader.readUInt64())
        case 2:
            var claim = ClaimOutcome(token: try reader.readUInt64())
            for byte in try reader.readLengthPrefixedBytes(maxCount: reader.remaining) {
                guard let effect = ClaimOutcome.Effect(rawValue: byte) else { throw .malformed("an unknown effect") }
                claim.effects.append(effect)
            }
            claim.taken = try reader.readList(minimumSize: 2) { reader throws(ByteReader.Failure) in
                try reader.readKey()
            }
            claim.setAside = try reader.readList(minimumSize: 2) { reader throws(ByteReader.Failure) in
                try reader.readKey()
            }
            self = .claimed(claim)
        case 3: self = .retried(try reader.readFlag())
        case 4: self = .cancelled(count: try reader.readUInt64(), hasMore: try reader.readFlag())
        case let kind: throw .malformed("the outcome \(kind) of a change of a queue is unknown")
        }
    }
}
