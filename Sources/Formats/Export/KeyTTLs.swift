import Bytes
import HTTP
import StateMachine

/// The keys that expire with a lease. They are exported with its TTL, so that an import does not make them permanent.
struct KeyTTLs {
    private struct Version: Hashable {
        let key: [UInt8]
        /// `nil` for any. A key that is rewritten leaves its lease.
        let revision: UInt64?
    }

    private var milliseconds: [Version: UInt64] = [:]

    subscript(key: [UInt8], revision: UInt64?) -> UInt64? {
        get { milliseconds[Version(key: key, revision: revision)] ?? milliseconds[Version(key: key, revision: nil)] }
        set { milliseconds[Version(key: key, revision: revision)] = newValue }
    }

    /// Adds the cluster's leases, as far as the token may read them.
    mutating func load(from cluster: any Cluster, prefix: [UInt8]) throws {
        // A token's rules for keys cover their own leases, but only in a list of those.
        for leasePrefix in [[], Lease.name(ofKey: prefix)] {
            do {
                try cluster.forEachPage(of: "/v1/leases?keys=true&prefix=\(leasePrefix.percentEncoded)", .leases) {
                    page in
                    for lease in page.items { try add(lease, prefix: prefix) }
                }
            } catch let failure as ExportFailure where failure.isDenial {
                continue
            }
        }
        milliseconds = milliseconds.filter { $0.key.revision != nil }
        let list = try Self.etcdResult(cluster.send(.post("/v3/lease/leases", Array("{}".utf8))))
        let requests: [HTTPClientRequest] = (list["leases"]?.array ?? []).map { lease in
            .post("/v3/lease/timetolive", (["ID": lease.object?["ID"] ?? nil, "keys": true] as JSONValue).encoded)
        }
        for start in stride(from: 0, to: requests.count, by: 64) {
            for lease in try cluster.send(Array(requests[start...].prefix(64))).map(Self.etcdResult) {
                let ttl = lease["grantedTTL"]?.string.flatMap { UInt64($0) }.map { $0 * 1000 }
                let keys = (lease["keys"]?.array ?? []).compactMap { $0.string.flatMap(Base64.decode) }
                for key in keys where key.starts(with: prefix) { self[key, nil] = ttl }
            }
        }
    }

    private mutating func add(_ lease: Fields, prefix: [UInt8]) throws {
        for attached in (lease[.keys]?.parsed?.array ?? []).compactMap(\.object) {
            let key = Array((attached["key"]?.string ?? "").utf8)
            if key.starts(with: prefix) { self[key, attached["revision"]?.uint64] = try lease.ttl() }
        }
    }

    /// Empty if the token may not read it.
    private static func etcdResult(_ response: HTTPClientResponse) throws -> JSONObject {
        guard response.status == .ok || response.status == .forbidden else { throw response.failure }
        return response.object
    }
}
