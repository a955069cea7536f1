/// Text that a person may have written: documents, and the values of settings.
public enum SavedText {
    public struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        public static let notUTF8 = Failure("it is not valid UTF-8 text: save it as UTF-8")

        public let description: String

        public init(_ description: String) { self.description = description }
    }

    /// The text without its byte order mark.
    /// - Throws: unless it is UTF-8 without zero bytes, which UTF-16 has.
    public static func utf8(_ bytes: [UInt8]) throws(Failure) -> [UInt8] {
        guard isText(bytes) else { throw .notUTF8 }
        return withoutByteOrderMark(bytes)
    }

    /// Some Windows programs write the mark before UTF-8. A JSON parser may ignore it (RFC 8259, section 8.1).
    public static func withoutByteOrderMark(_ bytes: [UInt8]) -> [UInt8] {
        bytes.starts(with: "\u{FEFF}".utf8) ? Array(bytes.dropFirst(3)) : bytes
    }

    private static func isText(_ bytes: [UInt8]) -> Bool { UTF8Text.isValid(bytes) && !bytes.contains(0) }

    /// The text without white space and byte order marks at its ends.
    public static func trimmed(_ text: String) -> String {
        var scalars = text.unicodeScalars[...]
        let isBlank = { (scalar: Unicode.Scalar?) in scalar == "\u{FEFF}" || scalar?.properties.isWhitespace == true }
        while isBlank(scalars.first) { scalars.removeFirst() }
        while isBlank(scalars.last) { scalars.removeLast() }
        return String(scalars)
    }

    /// The value of an environment variable. Env files may leave a carriage return, spaces or quotes around it.
    public static func variable(_ text: String) -> String {
        let text = trimmed(text)
        guard text.count >= 2, text.first == text.last, text.first == "\"" || text.first == "'" else { return text }
        return String(text.dropFirst().dropLast())
    }

    /// The path that a shell would have made of `text`: `~` is expanded, and a line end is removed.
    public static func path(_ text: String, home: () -> String?) -> String {
        var path = text[...]
        while path.last?.isNewline == true { path.removeLast() }
        guard path == "~" || path.hasPrefix("~/"), let home = home(), home.hasPrefix("/") else { return String(path) }
        return home + path.dropFirst()
    }

    /// Parses JSON in UTF-8, with or without a byte order mark. A failure names the line.
    public static func json(
        _ bytes: [UInt8], maxDepth: Int = 64, maxValues: Int = .max, tolerance: JSONParser.Tolerance = .nothing
    ) throws(Failure) -> JSONValue {
        let text = withoutByteOrderMark(bytes)
        do {
            return try JSONParser.parse(text, maxDepth: maxDepth, maxValues: maxValues, tolerance: tolerance)
        } catch {
            guard isText(text) else { throw .notUTF8 }
            let line = 1 + text.prefix(error.offset).count { $0 == UInt8(ascii: "\n") }
            throw Failure("\(error.reason) in line \(line)")
        }
    }
}
