import CLibUV

/// The kind of an address.
extension SocketAddress {
    /// True for 0.0.0.0 and ::, which stand for all addresses of this machine.
    public var isWildcard: Bool {
        switch host {
        case .v4(let bits): bits == 0
        case .v6(let high, let low): high == 0 && low == 0
        }
    }

    /// True for an address that only this machine can reach.
    public var isLoopback: Bool {
        switch host {
        case .v4(let bits): bits >> 24 == 127
        case .v6(let high, let low): high == 0 && low == 1 || mapped?.isLoopback ?? false
        }
    }

    /// True for loopback, and for the ranges of private networks: RFC 1918, 4193 and 6598, and link-local ones (RFC 3927 and 4291).
    public var isPrivate: Bool {
        switch host {
        case .v4(let bits):
            isLoopback || bits >> 24 == 10 || bits >> 20 == 0xAC1 || bits >> 16 == 0xC0A8 || bits >> 16 == 0xA9FE
                || bits >> 22 == 0x191
        case .v6(let high, _):
            isLoopback || high >> 57 == 0x7E || high >> 54 == 0x3FA || mapped?.isPrivate ?? false
        }
    }

    /// The IPv4 address in `::ffff:a.b.c.d`, as which a socket for both families shows an IPv4 client.
    private var mapped: SocketAddress? {
        guard case .v6(0, let low) = host, low >> 32 == 0xFFFF else { return nil }
        return SocketAddress(host: .v4(UInt32(truncatingIfNeeded: low)), port: port)
    }

    /// The addresses of a host; empty if it does not resolve. Blocks, so an event loop uses ``NameResolver``.
    public static func all(of host: String) -> [SocketAddress] {
        var hints: addrinfo = addrinfo()
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &found) == 0, let found else { return [] }
        defer { freeaddrinfo(found) }
        return sequence(first: found) { $0.pointee.ai_next }.compactMap { SocketAddress($0.pointee.ai_addr) }
    }

    /// The addresses of this machine's network interfaces, as text; empty if the system does not tell.
    public static var ofThisMachine: [String] {
        var interfaces: UnsafeMutablePointer<uv_interface_address_t>?
        var count: Int32 = 0
        guard uv_interface_addresses(&interfaces, &count) == 0, let interfaces else { return [] }
        defer { uv_free_interface_addresses(interfaces, count) }
        return (0..<Int(count)).compactMap { index in
            withUnsafePointer(to: interfaces[index].address) { address in
                address.withMemoryRebound(to: sockaddr.self, capacity: 1) { SocketAddress($0)?.ip }
            }
        }
    }
}
