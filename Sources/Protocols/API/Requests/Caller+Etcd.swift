public import Etcd
import StateMachine

// The permissions that requests of etcd's API need. A range must lie within one rule: it is never narrowed, as etcd's is not.
extension Caller {
    public func require(_ range: KeyRange, toWrite isWrite: Bool) throws(Forbidden) {
        guard !rules.isAdministrator else { return }
        let prefix = range.commonPrefix
        let covers: (AccessRules.Scope) -> Bool = {
            $0.resource == .keys && (range.isSingle ? $0.contains(prefix) : $0.contains(prefix: prefix))
        }
        guard !rules.write.contains(where: covers), isWrite || !rules.read.contains(where: covers) else { return }
        throw forbidden(
            "\(isWrite ? "write" : "read") \(AccessRules.Scope(resource: .keys, name: prefix, isPrefix: !range.isSingle).text)"
        )
    }

    /// Leases have no names to go by: they are for whoever may write some key. The keys that end with one are judged apart.
    public func requireEtcdLeases() throws(Forbidden) {
        guard rules.isAdministrator || rules.write.contains(where: { $0.resource == .keys }) else {
            throw forbidden("use leases for keys")
        }
    }

    func check(_ command: EtcdCommand) throws(Forbidden) {
        switch command {
        // Every watch needs it, and it changes no key.
        case .beginCounting: break
        case .operation(let operation): try check(operation)
        case .grant, .revoke: try requireEtcdLeases()
        // It discards the history of all keys.
        case .compaction: try require(KeyRange(prefix: []), toWrite: true)
        case .alarm: throw forbidden("administer the cluster")
        }
    }

    func check(_ operation: RequestOp) throws(Forbidden) {
        switch operation {
        case .range(let range): try require(range.keys, toWrite: false)
        case .put(let put): try require(KeyRange(put.key), toWrite: true)
        case .deleteRange(let delete): try require(delete.keys, toWrite: true)
        case .txn(let txn):
            for compare in txn.compare { try require(compare.keys, toWrite: false) }
            for nested in txn.success + txn.failure { try check(nested) }
        case .empty, .ambiguous: throw forbidden("send a malformed operation")
        }
    }
}
