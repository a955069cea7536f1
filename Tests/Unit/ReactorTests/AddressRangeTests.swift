import Testing

@testable import Reactor

/// Which addresses count as private: a node without tokens serves no others.
@Suite struct AddressRangeTests {
    @Test(arguments: [
        "127.0.0.1", "127.255.255.255", "10.0.0.0", "10.255.255.255", "172.16.0.0", "172.31.255.255", "192.168.0.0",
        "192.168.255.255", "169.254.0.0", "169.254.255.255", "100.64.0.0", "100.127.255.255", "::1", "fc00::",
        "fdff:ffff::1", "fe80::", "febf:ffff::1", "::ffff:10.0.0.1", "::ffff:127.0.0.1",
    ])
    func privateOnesReachNoFurtherThanTheirNetwork(_ ip: String) throws {
        #expect(try #require(SocketAddress(ip: ip, port: 1)).isPrivate)
    }

    /// The neighbours of each range, and what is public.
    @Test(arguments: [
        "126.255.255.255", "128.0.0.0", "9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "192.167.255.255",
        "192.169.0.0", "169.253.255.255", "169.255.0.0", "100.63.255.255", "100.128.0.0", "8.8.8.8", "0.0.0.0", "::",
        "::2", "fbff:ffff::1", "fe00::", "fe7f:ffff::1", "fec0::", "2001:db8::1", "::ffff:8.8.8.8", "::fffe:10.0.0.1",
        "1::ffff:10.0.0.1",
    ])
    func allOthersAreNot(_ ip: String) throws {
        #expect(!(try #require(SocketAddress(ip: ip, port: 1)).isPrivate))
    }

    @Test func loopbackIsThisMachineOnly() throws {
        for (ip, isLoopback) in [
            ("127.0.0.1", true), ("::1", true), ("::ffff:127.0.0.2", true), ("10.0.0.1", false), ("::", false),
            ("::ffff:10.0.0.1", false),
        ] {
            #expect(try #require(SocketAddress(ip: ip, port: 1)).isLoopback == isLoopback, "\(ip)")
        }
    }
}
