/// An address that a member advertises. From this host it may reach another node, or none.
struct AdvertisedAddress {
    let id: String
    let endpoint: Endpoint
    /// True for a client address on the loopback interface of a member that others reach over a network.
    var isHostOnly: Bool = false

    /// The failure, with its likely cause and the remedy if the address is host-only.
    func explaining(_ failure: ToolFailure) -> ToolFailure {
        guard isHostOnly else { return failure }
        return ToolFailure(
            """
            \(failure.message). \(id) serves clients only on its own host: to reach it from others, restart it with \
            --http-host 0.0.0.0
            """, failure.status)
    }

    /// The failure if `responder` is the ID of another node.
    func mismatch(with responder: String?) -> ToolFailure? {
        guard let responder, responder != id else { return nil }
        let message = "\(id) advertises \(endpoint), but from this host that reaches \(ShownText.shown(responder))"
        return ToolFailure(message, ToolExit.unavailable)
    }
}
