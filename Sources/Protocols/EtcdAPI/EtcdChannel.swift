public import API
import Bytes
public import Etcd
public import HTTP
public import ReplicaTypes

/// The way on which a call has come: gRPC, or the JSON gateway.
public protocol EtcdChannel: AdminConnection {
    var encoding: Encoding { get }
    /// True if the call shares its connection with others.
    var isMultiplexed: Bool { get }
    /// True if few bytes wait for the client.
    var isWritable: Bool { get }
    /// True if the client has hung up, and no event has told that.
    var hasClientLeft: Bool { get }
    /// The name of a request header with a condition that the call would ignore.
    var conditionHeader: String? { get }
    /// `nil` without a socket.
    var origin: ClientOrigin? { get }

    /// True if a message of this size needs a permit of the server's budget.
    func needsPermit(for byteCount: Int) -> Bool
    /// Calls `granted` once the budget has room, possibly at once, and never after the call has closed.
    func reserve(_ byteCount: Int, then granted: @escaping (ResponseBudget.Permit) -> Void)

    func send(_ message: consuming [UInt8])
    /// Sends one message, and keeps the permit until the client has taken it.
    func send(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?)
    func finish(_ error: EtcdError?)
}

/// The defaults suit a channel without a socket, a budget or condition headers.
extension EtcdChannel {
    public var conditionHeader: String? { nil }

    public var origin: ClientOrigin? { nil }

    public var hasClientDisconnected: Bool { false }

    public var inputAgeMilliseconds: UInt64 { 0 }

    public func onInputEnd(_: @escaping () -> Void) {}

    public func needsPermit(for _: Int) -> Bool { false }

    public func reserve(_: Int, then _: @escaping (ResponseBudget.Permit) -> Void) {
        invariantFailure("a channel needs a permit, and has no budget")
    }

    public func send(pieces: [[UInt8]], holding _: ResponseBudget.Permit?) { send(Array(pieces.joined())) }
}
