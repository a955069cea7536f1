import Bytes
public import Etcd

/// A call of etcd's API: its name in gRPC, its paths in the gateway, and its handler.
/// Unchecked: nothing changes after `init`, and handlers capture nothing.
public final class EtcdMethod: @unchecked Sendable {
    public enum Shape: Sendable {
        case unary
        /// One response, after any time.
        case waiting
        /// One request, many responses.
        case stream
        /// Many of both.
        case bidirectional
    }

    /// The callers whom it serves, once the cluster has tokens. What they ask of the replica is judged by `Caller.admit`.
    enum Access {
        case everybody, permitted, administrator
    }

    let name: String
    private let nameBytes: [UInt8]
    let paths: [String]
    public let shape: Shape
    /// The error of a call that raftd does not serve.
    public private(set) var rejection: EtcdError?
    /// Decodes a request, finds out who sends it, and runs the handler.
    let handle: (ArraySlice<UInt8>, EtcdCall) throws(EtcdError) -> Void

    /// - Parameter isLocal: true for a request that is answered without a leader.
    private init<Request: Message>(
        _ name: String, _ paths: [String], serve handler: @escaping (Request, EtcdCall) throws(EtcdError) -> Void,
        _ shape: Shape = .unary, for access: Access = .permitted, isLocal: @escaping (Request) -> Bool = { _ in false }
    ) {
        (self.name, self.paths, self.shape) = (name.contains(".") ? "/\(name)" : "/etcdserverpb.\(name)", paths, shape)
        nameBytes = Array(self.name.utf8)
        let serve: (Request, EtcdCall) throws(EtcdError) -> Void = { (request, call) throws(EtcdError) in
            if try call.server.identify(call, for: access) { return try handler(request, call) }
            try call.server.identifyByLeader(call, for: access, isLocal: isLocal(request)) { () throws(EtcdError) in
                try handler(request, call)
            }
        }
        handle = { (bytes, call) throws(EtcdError) in
            let limits: RequestLimits = call.server.settings.limits
            guard call.encoding == .json, bytes.count > JSONParser.inlineBytes else {
                return try serve(try call.encoding.request(from: bytes, limits), call)
            }
            call.server.environment.offload(.short, while: { call.isOpen }) {
                Result { () throws(EtcdError) -> Request in try Encoding.json.request(from: bytes, limits) }
            } then: { result in
                call.attempt { () throws(EtcdError) in try serve(try result.get(), call) }
            }
        }
    }

    /// For a method of the server. Binding it to the server allocates, so frequent calls use the other form.
    private convenience init<Request: Message>(
        _ name: String, _ paths: [String],
        _ method: @escaping (EtcdServer) -> (Request, EtcdCall) throws(EtcdError) -> Void,
        _ shape: Shape = .unary, for access: Access = .permitted, isLocal: @escaping (Request) -> Bool = { _ in false }
    ) {
        self.init(
            name, paths, serve: { (request, call) throws(EtcdError) in try method(call.server)(request, call) }, shape,
            for: access, isLocal: isLocal)
    }

    private init(_ name: String, _ paths: [String], refusing reason: String) {
        (self.name, self.paths, shape) = ("/etcdserverpb.\(name)", paths, .unary)
        nameBytes = Array(self.name.utf8)
        rejection = EtcdError(.unimplemented, reason)
        handle = { (_, _) throws(EtcdError) in throw EtcdError(.unimplemented, reason) }
    }

    private static let all = [
        EtcdMethod("KV/Range", ["kv/range"], serve: KeyOperation.range, isLocal: \.serializable),
        EtcdMethod("KV/Put", ["kv/put"], serve: KeyOperation.put),
        EtcdMethod("KV/DeleteRange", ["kv/deleterange"], serve: KeyOperation.deleteRange),
        EtcdMethod("KV/Txn", ["kv/txn"], serve: KeyOperation.transact),
        EtcdMethod("KV/Compact", ["kv/compaction"], EtcdServer.compact),
        EtcdMethod("Watch/Watch", ["watch"], EtcdServer.watch, .bidirectional, isLocal: always),

        EtcdMethod("Lease/LeaseGrant", ["lease/grant"], EtcdServer.grant),
        EtcdMethod("Lease/LeaseRevoke", ["lease/revoke", "kv/lease/revoke"], EtcdServer.revoke),
        EtcdMethod("Lease/LeaseKeepAlive", ["lease/keepalive"], EtcdServer.keepAlive, .bidirectional),
        EtcdMethod("Lease/LeaseTimeToLive", ["lease/timetolive", "kv/lease/timetolive"], EtcdServer.timeToLive),
        EtcdMethod("Lease/LeaseLeases", ["lease/leases", "kv/lease/leases"], EtcdServer.leases),

        // Clients look for the members before they log in.
        EtcdMethod(
            "Cluster/MemberList", ["cluster/member/list"], EtcdServer.listMembers, for: .everybody, isLocal: always),
        EtcdMethod("Cluster/MemberRemove", ["cluster/member/remove"], EtcdServer.removeMember, for: .administrator),
        EtcdMethod("Cluster/MemberPromote", ["cluster/member/promote"], EtcdServer.promoteMember, for: .administrator),
        EtcdMethod(
            "Cluster/MemberAdd", ["cluster/member/add"],
            refusing: "raftd adds a member when that node requests it: start the node with --join"),
        EtcdMethod(
            "Cluster/MemberUpdate", ["cluster/member/update"],
            refusing: "a raftd member advertises its own address: start it with --advertise-addr"),

        EtcdMethod("Maintenance/Status", ["maintenance/status"], EtcdServer.status, isLocal: always),
        EtcdMethod("Maintenance/Alarm", ["maintenance/alarm"], EtcdServer.alarm),
        EtcdMethod(
            "Maintenance/Defragment", ["maintenance/defragment"], EtcdServer.defragment, for: .administrator,
            isLocal: always),
        EtcdMethod("Maintenance/Hash", ["maintenance/hash"], EtcdServer.hash, for: .administrator, isLocal: always),
        EtcdMethod("Maintenance/HashKV", ["maintenance/hashkv"], EtcdServer.hash, for: .administrator, isLocal: always),
        EtcdMethod("Maintenance/Snapshot", ["maintenance/snapshot"], EtcdServer.snapshot, .stream, for: .administrator),
        EtcdMethod(
            "Maintenance/MoveLeader", ["maintenance/transfer-leadership"], EtcdServer.moveLeader, for: .administrator),
        EtcdMethod(
            "Maintenance/Downgrade", ["maintenance/downgrade"],
            refusing: "raftd does not support downgrades: restore a backup of the older release"),

        EtcdMethod(
            "Auth/Authenticate", ["auth/authenticate"], EtcdServer.authenticate, for: .everybody, isLocal: always),
        EtcdMethod("Auth/AuthStatus", ["auth/status"], EtcdServer.authStatus, for: .everybody, isLocal: always),
        EtcdMethod("grpc.health.v1.Health/Check", [], EtcdServer.health, for: .everybody, isLocal: always),
        EtcdMethod("grpc.health.v1.Health/Watch", [], EtcdServer.health, .stream, for: .everybody, isLocal: always),

        EtcdMethod("v3lockpb.Lock/Lock", ["lock/lock"], EtcdServer.lock, .waiting),
        EtcdMethod("v3lockpb.Lock/Unlock", ["lock/unlock"], EtcdServer.unlock),
        EtcdMethod("v3electionpb.Election/Campaign", ["election/campaign"], EtcdServer.campaign, .waiting),
        EtcdMethod("v3electionpb.Election/Proclaim", ["election/proclaim"], EtcdServer.proclaim),
        EtcdMethod("v3electionpb.Election/Resign", ["election/resign"], EtcdServer.resign),
        EtcdMethod("v3electionpb.Election/Leader", ["election/leader"], EtcdServer.leader),
        EtcdMethod("v3electionpb.Election/Observe", ["election/observe"], EtcdServer.observe, .stream),
    ]

    private static let users = EtcdMethod(
        "Auth/", [], refusing: "raftd uses tokens instead of users and roles: use raftctl token")
    private static let unknown = EtcdMethod(
        "", [], refusing: "raftd does not implement this call: docs/etcd/compatibility.md lists the supported calls")
    private static let byPath = Dictionary(
        uniqueKeysWithValues: all.flatMap { method in method.paths.map { ($0, method) } })

    private static func always(_: some Message) -> Bool { true }

    public static func named(_ name: [UInt8]) -> EtcdMethod {
        // The frequent calls come first in the table.
        all.first { KeyOrder.areEqual($0.nameBytes, name) } ?? (name.starts(with: users.nameBytes) ? users : unknown)
    }

    public static func at(_ path: ArraySlice<UInt8>) -> EtcdMethod {
        byPath[String(decoding: path, as: UTF8.self)] ?? (path.starts(with: "auth/".utf8) ? users : unknown)
    }
}

extension Encoding {
    fileprivate func request<Request: Message>(from bytes: ArraySlice<UInt8>, _ limits: RequestLimits) throws(EtcdError)
        -> Request
    {
        do {
            return try decode(bytes, limits: limits)
        } catch {
            throw error.limitError ?? EtcdError(.invalidArgument, "the request cannot be read: \(error)")
        }
    }
}
