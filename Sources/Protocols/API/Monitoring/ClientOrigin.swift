import HTTP
import StateMachine

/// The other end of a client's connection. It keeps what the connection's requests would each have to look up.
public final class ClientOrigin {
    /// The IP address.
    public let address: String
    /// The account and tally of its last request in ``ClientTraffic``, and the caller, kind and rotation of that tally.
    var account: ClientTraffic.Account?
    var tally = RequestTally(token: "")
    var counted: Caller?
    var countedKind: RouteKind = .other
    var countedRotation: UInt64 = 0
    /// The last argument and result of ``locate(_:)``.
    private var given: Caller = .nobody
    private var located: Caller = .nobody

    public init(address: String) { self.address = address }

    /// The same caller with this address.
    @inline(__always)
    public func locate(_ caller: Caller) -> Caller {
        if caller !== given { remember(caller) }
        return located
    }

    @inline(never)
    private func remember(_ caller: Caller) {
        // Each request with a token has a caller of its own.
        guard caller.proof != given.proof || caller.name != given.name || caller.rules != given.rules else { return }
        given = caller
        located =
            caller === Caller.nobody ? caller : Caller(name: caller.name, caller.proof, caller.rules, address: address)
    }
}
