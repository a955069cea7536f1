extension Lease {
    /// The attached keys, ascending. A key expires with the lease only while it still has the given revision.
    public var attachedKeys: [(key: [UInt8], revision: UInt64)] { keys.map { ($0.key, $0.revision) } }

    /// The approximate size of ``attachedKeys`` in a response, in bytes.
    public var attachedKeyBytes: Int { keys.reduce(0) { $0 + LeasedKey.overhead + $1.key.count } }
}
