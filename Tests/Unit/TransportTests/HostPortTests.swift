import HTTP
import Reactor
import Testing

@Suite struct HostPortTests {
    @Test(arguments: [
        ("n1:7001", "n1:7001"), ("[::1]:7001", "[::1]:7001"), ("http://n1:7001", nil), ("n1:7001/", nil), ("n1", nil),
        (":7001", nil), ("n1:0", nil),
    ])
    func anAddressIsAHostAndAPort(text: String, read: String?) {
        #expect(HostPort(text)?.description == read)
    }

    @Test(arguments: [".", "a..", "..", "1.2.3.4.", "1.", "[::1]."])
    func aDotAloneMakesNoName(host: String) {
        #expect(HostPort("\(host):4") == nil)
    }

    // MARK: - Numeric addresses, beside the check that sockets are made by

    @Test(arguments: [
        // Version 4.
        "1.2.3.4", "0.0.0.0", "255.255.255.255", "256.1.1.1", "1.2.3", "1.2.3.4.5", "1.2.3.", ".1.2.3", "1..2.3",
        "01.2.3.4", "00.0.0.0", "1.2.3.0004", "1.2.3.4 ", "+1.2.3.4", "0x1.2.3.4", "1.2.3.a", "", ".", "...",
        "4294967297.0.0.0",
        // Version 6.
        "::", "::1", "1::", "1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "::2:3:4:5:6:7:8",
        "1:2:3:4:5:6:7::", "1:2:3:4:5:6:7:8::", "::1:2:3:4:5:6:7:8", "1:2:3::4:5:6:7:8", "1::2::3", ":::", "1:::2",
        ":1::2", "1::2:", ":", "1:", "fe80::ABCD:ef01", "12345::", "::00001", "::0001", "::g", "fe80::1%eth0",
        "fe80::1%", "[::1]", "::1 ", "::-1", "é::",
        // Version 6 that ends in version 4.
        "::1.2.3.4", "::ffff:10.0.0.1", "1:2:3:4:5:6:1.2.3.4", "1:2:3:4:5:1.2.3.4", "1:2:3:4:5:6:7:1.2.3.4",
        "1:2:3:4:5::1.2.3.4", "1:2:3:4:5:6::1.2.3.4", "1.2.3.4::", "::1.2.3.4:5", "::1.2.3", "::1.2.3.04",
        "::1.2.3.256", ":1.2.3.4", "1.2.3.4:5::", "::1:1.2.3.4", "::.1.2.3", "::\u{0}", "1.2.3.4\u{0}",
    ])
    func aNumericAddressIsWhatASocketTakes(text: String) {
        expectAgreement(text)
    }

    @Test func randomTextsAreJudgedAsASocketDoes() {
        var state: UInt64 = 1
        func random(below bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        let pieces = [
            ":", ":", ":", ":", "::", "0", "1", "ab", "FFFF", "10000", ".", "255", "256", "01", "1.2.3.4", "g", "%",
        ]
        let addresses = (0..<20_000).count { _ in
            let text = (0...random(below: 18)).map { _ in pieces[random(below: pieces.count)] }.joined()
            return expectAgreement(text)
        }
        #expect(addresses > 100)
    }

    /// - Returns: whether the text is an address.
    @discardableResult private func expectAgreement(_ text: String) -> Bool {
        let address = SocketAddress(ip: text, port: 1)
        #expect(Host.isIPv4(text) == (address.map { !$0.isIPv6 } ?? false), "\(text.debugDescription)")
        #expect(Host.isIPv6(text) == (address?.isIPv6 ?? false), "\(text.debugDescription)")
        return address != nil
    }
}
