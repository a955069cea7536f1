import Bytes

/// The leases of etcd's API are leases like all others, under names that are no UTF-8: no other client can give one.
public enum EtcdLease {
    /// The times that one may be given, in seconds.
    public static let seconds: ClosedRange<Int64> = 1...9_000_000_000
    /// The most keys that end with one: they go in one entry.
    public static let maximumKeys = 10_000
    /// Their names sort behind all others.
    static let prefix: UInt8 = 0xFF

    public static func name(_ id: Int64) -> [UInt8] { [prefix] + KeyOrder.key(of: UInt64(bitPattern: id)) }

    /// - Returns: `nil` for the name of another lease.
    public static func id(_ name: [UInt8]) -> Int64? {
        name.count == 9 && name[0] == prefix ? Int64(bitPattern: KeyOrder.head(of: name, from: 1)) : nil
    }
}

extension ByteReader {
    /// Reads the name of any lease, behind its length.
    mutating func readLeaseName() throws(Failure) -> [UInt8] {
        let name = try readLengthPrefixedBytes(maxCount: Name.maximumCount)
        if EtcdLease.id(name) == nil { try Self.validate(name: name) }
        return name
    }
}
