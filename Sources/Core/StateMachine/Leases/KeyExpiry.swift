import Bytes

/// The end of keys that do not stay: each lasts as long as a lease.
public enum KeyExpiry: Sendable, Equatable {
    /// A lease of the key's own (``Lease/name(ofKey:)``), which lasts so many milliseconds. It is renewed like any other.
    case after(milliseconds: UInt64)
    /// A lease that somebody holds.
    case with(LeaseClaim)

    /// The approximate size in memory, in bytes.
    var byteCount: Int { if case .with(let claim) = self { 16 + claim.name.count } else { 16 } }
}

// The bytes: u8 (1: after, 2: with), then milliseconds u64, or a claim as in Lease.swift.
extension KeyExpiry: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .after(let milliseconds): writer.append(kind: 1, milliseconds)
        case .with(let claim): writer.append(kind: 2, claim)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .after(milliseconds: try reader.readLeaseTime())
        case 2: self = .with(try LeaseClaim(reading: &reader))
        default: throw .unknown("the end \(kind) of a key is unknown")
        }
    }
}
