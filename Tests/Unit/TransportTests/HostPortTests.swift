import HTTP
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

    @Test(arguments: [
        ("1.2.3.4", true), ("[::ffff:10.0.0.1]", true), ("01.2.3.4", false), ("1.2.3", false), ("[1.2.3.4]", false),
        ("[fe80::1%eth0]", false), ("[::\u{0}]", false),
    ])
    func aNumericHostMustBeAnAddress(host: String, isValid: Bool) {
        #expect((HostPort("\(host):4") != nil) == isValid)
    }
}
