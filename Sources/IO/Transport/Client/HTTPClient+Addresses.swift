public import Reactor

// The choice among the addresses of the host's name.
extension HTTPClient {
    /// The address of the last connection.
    public var reachedAddress: SocketAddress? { dialler.reached }

    /// The host's other addresses, beginning with the one after ``reachedAddress``.
    public var otherAddresses: [SocketAddress] {
        guard let place = reachedAddress.flatMap(dialler.addresses.firstIndex) else { return [] }
        return Array(dialler.addresses[(place + 1)...] + dialler.addresses[..<place])
    }

    /// Tries this address first for the next request.
    public func prefer(_ address: SocketAddress) {
        dialler.preferredAddress = address
        if address != reachedAddress { reconnect() }
    }

    /// Connects anew if the host's name leads elsewhere by now. Requests that were sent are answered first.
    public func followName() { dialler.ifNameHasMoved { [weak self] in self?.reconnect() } }
}
