import Bytes
import CLinux
import Glibc

/// The arguments and environment variables of the process.
///
/// Swift's `CommandLine` replaces invalid UTF-8 by U+FFFD, so that two different names could become equal. Here such an argument ends the
/// program with status 64, unless it is read as bytes.
public enum Arguments {
    /// The arguments without the program's name, as bytes.
    public static var words: [[UInt8]] {
        // The list may even lack the program's name.
        (0..<arguments_count()).dropFirst().map { index in
            guard let word = arguments_at(index) else { invariantFailure("argument \(index) is missing") }
            return bytes(word)
        }
    }

    /// The arguments as strings.
    public static var texts: [String] { words.map { text(of: $0) } }

    /// The value of an environment variable; nil if it is not set.
    public static func variable(_ name: String) -> String? {
        guard let value = getenv(name) else { return nil }
        return text(of: bytes(value), behind: "\(name)=")
    }

    /// The names of all environment variables.
    public static var variableNames: [String] {
        var names: [String] = []
        while let entry = environ[names.count] {
            names.append(String(decoding: bytes(entry).prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self))
        }
        return names
    }

    private static func text(of word: [UInt8], behind name: String = "") -> String {
        if let text = UTF8Text.string(word[...]) { return text }
        Console.complain("\(NotText(word: Array(name.utf8) + word))")
        exit(64)
    }

    private static func bytes(_ text: UnsafePointer<CChar>) -> [UInt8] {
        UnsafeBufferPointer(start: text, count: strlen(text)).map { UInt8(bitPattern: $0) }
    }
}

/// An argument or variable that must be text and is not valid UTF-8.
public struct NotText: Error, Equatable, CustomStringConvertible {
    public let word: [UInt8]

    public init(word: [UInt8]) {
        self.word = word
    }

    /// The text, with `\xff` for bytes that are not visible ASCII.
    public var description: String {
        let shown = word.map { 0x20..<0x7F ~= $0 ? String(UnicodeScalar($0)) : "\\x" + Hex.encode([$0]) }
        return "'\(shown.joined())' is not UTF-8, as names, keys and paths must be"
    }
}
