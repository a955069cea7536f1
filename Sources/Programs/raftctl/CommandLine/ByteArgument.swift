import ArgumentParser
import Bytes

/// An argument that may contain any bytes.
///
/// The argument parser only accepts strings. So in an argument that is not valid UTF-8, each byte above ASCII is encoded as NUL, which no
/// argument can contain, and two hexadecimal digits.
struct ByteArgument: ExpressibleByArgument {
    let bytes: [UInt8]

    /// Encodes an argument for the parser.
    static func text(of word: [UInt8]) -> String {
        UTF8Text.string(word[...])
            ?? word.map { $0 < 0x80 ? String(UnicodeScalar($0)) : "\0" + Hex.encode([$0]) }.joined()
    }

    init(argument: String) {
        let parts = argument.utf8.split(separator: 0, omittingEmptySubsequences: false)
        bytes = parts.dropFirst().reduce(into: Array(parts[0])) { bytes, part in
            bytes += (Hex.decode(String(Substring(part.prefix(2)))) ?? []) + part.dropFirst(2)
        }
    }

    /// Replaces encoded bytes by `\xff` and the like, for messages.
    static func shown(_ text: String) -> String { text.replacing("\0", with: "\\x") }
}
