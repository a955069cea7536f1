/// The other end of a client's connection. It keeps what the connection's requests would each have to look up.
public final class ClientOrigin {
    /// The IP address.
    public let address: String
    /// The account of its last request; see ``ClientTraffic``.
    var account: ClientTraffic.Account?
    private var last: (given: Caller, located: Caller)?

    public init(address: String) { self.address = address }

    /// The same caller with this address.
    public func locate(_ caller: Caller) -> Caller {
        if let last, last.given === caller { return last.located }
        guard caller !== Caller.nobody else { return caller }
        let located = Caller(name: caller.name, caller.proof, caller.rules, address: address)
        last = (caller, located)
        return located
    }
}
