/// The reason why a file of etcd cannot be imported.
public enum ImportFailure: Error, Equatable {
    /// The file is damaged or truncated; the text says where.
    case corrupt(String)
    /// The file is intact, but these items exceed limits of raftd.
    case obstacles([ImportObstacle])
}

/// An item that cannot be imported.
public enum ImportObstacle: Sendable, Equatable {
    /// - Parameter revision: of the change, if only the history has the item; else `nil`.
    case longKey([UInt8], revision: Int64?)
    /// - Parameter size: of key and value, in bytes.
    case largeValue(key: [UInt8], size: Int)
    case crowdedLease(id: Int64, keyCount: Int)
    case leaseTTL(id: Int64, seconds: Int64)
    case largeState(size: Int)
}
