import Etcd

// The key operations that locks and elections consist of.

extension KeyRange {
    static func contenders(for name: [UInt8]) -> KeyRange { KeyRange(prefix: name + "/".utf8) }
}

extension Compare {
    /// Compares the create revision of every key in the range; that of an absent key is 0.
    static func created(_ keys: KeyRange, _ result: Result, _ revision: Int64) -> Compare {
        .with {
            $0.keys = keys
            $0.target = .create
            $0.result = result
            $0.createRevision = revision
        }
    }
}

extension RequestOp {
    static func get(_ key: [UInt8]) -> RequestOp { .range(.with { $0.key = key }) }

    static func delete(_ key: [UInt8]) -> RequestOp { .deleteRange(.with { $0.key = key }) }

    /// - Parameter revision: 0 for a linearizable read of the present.
    static func oldestContender(for name: [UInt8], at revision: Int64 = 0) -> RequestOp {
        .range(
            .with {
                $0.keys = .contenders(for: name)
                $0.sortTarget = .create
                $0.sortOrder = .ascend
                $0.limit = 1
                $0.revision = revision
                $0.serializable = revision != 0
            })
    }
}

extension LeaderKey {
    func put(_ value: [UInt8]) -> RequestOp {
        .put(
            .with {
                $0.key = key
                $0.value = value
                $0.lease = lease
            })
    }

    /// Puts the key unless it exists, and reads it.
    func enqueue(_ value: [UInt8]) -> RequestOp {
        .txn(TxnRequest(if: [.created(KeyRange(key), .equal, 0)], then: [put(value)], else: [.get(key)]))
    }

    /// Reads this key and the contender directly before it.
    var readWithPredecessor: RequestOp {
        .range(
            .with {
                $0.keys = .contenders(for: name)
                $0.sortTarget = .create
                $0.sortOrder = .descend
                $0.maxCreateRevision = rev
                $0.limit = 2
            })
    }

    /// Executes the operation only if the key is still the one that was created at `rev`.
    func whileHeld(_ operation: RequestOp) -> RequestOp {
        .txn(TxnRequest(if: [.created(KeyRange(key), .equal, rev)], then: [operation]))
    }

    /// Deletes the key only while an older contender exists, so never a key that holds the lock.
    var withdrawal: RequestOp {
        let isOldest = Compare.created(.contenders(for: name), .greater, rev - 1)
        return .txn(TxnRequest(if: [isOldest], then: [], else: [whileHeld(.delete(key))]))
    }
}
