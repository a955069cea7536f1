import TLS
import Testing

/// The examples of FIPS 180-4.
@Suite struct SHA256Tests {
    @Test(arguments: [
        ("", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
        ("abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
        (
            "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
            "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1"
        ),
    ])
    func examples(text: String, digest: String) {
        let expected = stride(from: 0, to: 64, by: 2).map { place in
            let digits = digest.dropFirst(place).prefix(2)
            return UInt8(digits, radix: 16)
        }
        #expect(SHA256.digest(Array(text.utf8)) == expected)
        #expect(SHA256.digest(Array("-\(text)".utf8).dropFirst()) == expected)
    }

    @Test func byteStringsAreComparedWhole() {
        #expect(SHA256.areEqual([], []))
        #expect(SHA256.areEqual([1, 2], [1, 2]))
        #expect(!SHA256.areEqual([1, 2], [1, 3]) && !SHA256.areEqual([1, 2], [1]) && !SHA256.areEqual([0], []))
    }
}
