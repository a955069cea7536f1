import Bytes
public import Raft

/// A change of the leases.
public enum LeaseCommand: Sendable, Equatable {
    /// Grants a lease that nobody holds.
    /// - Parameters:
    ///   - name, owner: each a ``Name``.
    ///   - value, milliseconds: see ``Lease``.
    case grant(name: [UInt8], owner: [UInt8], value: [UInt8], milliseconds: UInt64)
    /// Ends a lease that its owner does not need any more.
    case release(LeaseClaim)
    /// Ends leases that were not renewed in time. It counts only in the term of the leader that has measured the time: later ones measure anew.
    case expire([LeaseClaim], term: Term)

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch self {
        case .grant(let name, let owner, let value, _): Leases.overhead + name.count + owner.count + value.count
        case .release(let claim): 16 + claim.name.count
        case .expire(let claims, _): claims.reduce(16) { $0 + $1.name.count + 16 }
        }
    }
}

extension Operation {
    /// The name of the lease that the operation is to grant; `nil` for others.
    public var grantedLease: [UInt8]? {
        switch self {
        case .lease(.grant(let name, _, _, _)): name
        case .underLease(_, _, let operation): operation.grantedLease
        default: nil
        }
    }
}

/// The outcome of a change of the leases.
public enum LeaseOutcome: Sendable, Equatable {
    case granted(token: UInt64, milliseconds: UInt64)
    /// Nothing changed: the same request was granted this token before. The lease may have ended since.
    case grantedBefore(token: UInt64)
    /// Nothing changed: somebody holds the lease.
    case held(Lease)
    /// `existed` is `false` if the claimed lease had ended before.
    case released(revision: UInt64, existed: Bool)
    /// As many leases have ended.
    case expired(count: UInt64)
    /// Nothing changed: more than ``Lease/maximumKeys`` keys would end with the lease.
    case tooManyKeys
}

// The bytes of a change of the leases. Integers are little-endian; a length or count is a varint. Leases and claims are as in Lease.swift.
//
//     kind         u8   1: grant, 2: release, 3: expire
//     grant        name, owner, value (each length, bytes), milliseconds u64
//     release      claim
//     expire       n, n × claim, term u64
//
//     outcome      u8   1: granted, 2: held, 3: released, 4: expired, 5: tooManyKeys, 6: grantedBefore
//       granted    token u64, milliseconds u64
//       held       lease
//       released   revision u64, existed u8 (0 or 1)
//       expired    count u64
//       grantedBefore   token u64
extension LeaseCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .grant(let name, let owner, let value, let milliseconds):
            writer.append(kind: 1, name, owner, value, milliseconds)
        case .release(let claim): writer.append(kind: 2, claim)
        case .expire(let claims, let term): writer.append(kind: 3, Counted(claims), term)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            self = .grant(
                name: try reader.readName(), owner: try reader.readName(), value: try reader.readLeaseValue(),
                milliseconds: try reader.readLeaseTime())
        case 2: self = .release(try LeaseClaim(reading: &reader))
        case 3:
            var claims: [LeaseClaim] = []
            for _ in 0..<(try reader.readCount(minimumSize: 10)) { claims.append(try LeaseClaim(reading: &reader)) }
            self = .expire(claims, term: try reader.readUInt64())
        default: throw .unknown("the change \(kind) of the leases is unknown")
        }
    }
}

extension LeaseOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .granted(let token, let milliseconds): writer.append(kind: 1, token, milliseconds)
        case .held(let lease): writer.append(kind: 2, lease)
        case .released(let revision, let existed): writer.append(kind: 3, revision, existed)
        case .expired(let count): writer.append(kind: 4, count)
        case .tooManyKeys: writer.append(kind: 5)
        case .grantedBefore(let token): writer.append(kind: 6, token)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .granted(token: try reader.readUInt64(), milliseconds: try reader.readUInt64())
        case 2: self = .held(try Lease(reading: &reader))
        case 3: self = .released(revision: try reader.readUInt64(), existed: try reader.readFlag())
        case 4: self = .expired(count: try reader.readUInt64())
        case 5: self = .tooManyKeys
        case 6: self = .grantedBefore(token: try reader.readUInt64())
        default: throw .malformed("the outcome \(kind) of a change of the leases is unknown")
        }
    }
}
