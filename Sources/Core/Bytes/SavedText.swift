/// Text files as editors and Windows save them.
public enum SavedText {
    public struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        public let description: String
    }

    /// The text in UTF-8, without a byte order mark. UTF-16 is recognized by its mark, or by a first character in ASCII.
    /// - Throws: for UTF-32, and for malformed UTF-16.
    public static func utf8(_ bytes: [UInt8]) throws(Failure) -> [UInt8] {
        guard bytes.count >= 2 else { return bytes }
        if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
            throw Failure(description: "it is UTF-32: save it as UTF-8")
        }
        switch (bytes[0], bytes[1]) {
        case (0xEF, 0xBB) where bytes.count > 2 && bytes[2] == 0xBF: return Array(bytes[3...])
        case (0xFF, 0xFE): return try transcoded(bytes[2...], isBigEndian: false)
        case (0xFE, 0xFF): return try transcoded(bytes[2...], isBigEndian: true)
        case (1..<0x80, 0): return try transcoded(bytes[...], isBigEndian: false)
        case (0, 1..<0x80): return try transcoded(bytes[...], isBigEndian: true)
        default: return bytes
        }
    }

    private static func transcoded(_ bytes: ArraySlice<UInt8>, isBigEndian: Bool) throws(Failure) -> [UInt8] {
        let units: [UInt16] = stride(from: bytes.startIndex, to: bytes.endIndex - 1, by: 2).map { place in
            let unit = UInt16(bytes[place]) | UInt16(bytes[place + 1]) << 8
            return isBigEndian ? unit.byteSwapped : unit
        }
        guard bytes.count.isMultiple(of: 2), let text = String(validating: units, as: UTF16.self) else {
            throw Failure(description: "it starts as UTF-16, but is not valid UTF-16: save it as UTF-8")
        }
        return Array(text.utf8)
    }

    /// PEM in the form that OpenSSL reads: without indentation or inner byte order marks, and with each marker on its own line.
    /// - Throws: also for a binary certificate or key.
    public static func pem(_ bytes: [UInt8]) throws(Failure) -> [UInt8] {
        // An ASN.1 sequence with a long length.
        if bytes.starts(with: [0x30, 0x82]) || bytes.starts(with: [0x30, 0x81]) {
            throw Failure(description: "it is binary (DER or PKCS #12): convert it to PEM with openssl")
        }
        let text = String(decoding: try utf8(bytes), as: UTF8.self)
        let lines = text.replacing("\u{FEFF}", with: "").replacing("----------", with: "-----\n-----")
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return Array(lines.map { trimmed(String($0)) + "\n" }.joined().utf8)
    }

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

    /// Parses JSON that a person may have written. A failure names the usual mistakes, and the line.
    public static func json(
        _ bytes: [UInt8], maxDepth: Int = 64, maxValues: Int = .max, tolerance: JSONParser.Tolerance = .nothing
    ) throws(Failure) -> JSONValue {
        let text = try utf8(bytes)
        do {
            return try JSONParser.parse(text, maxDepth: maxDepth, maxValues: maxValues, tolerance: tolerance)
        } catch {
            let line = 1 + text.prefix(error.offset).count { $0 == UInt8(ascii: "\n") }
            throw Failure(description: "\(mistake(in: text, at: error.offset) ?? error.reason) in line \(line)")
        }
    }

    private static func mistake(in text: [UInt8], at offset: Int) -> String? {
        let previous = text.prefix(offset).last { $0 > UInt8(ascii: " ") }
        switch String(decoding: text.dropFirst(offset).prefix(4), as: UTF8.self).unicodeScalars.first {
        case nil where previous == nil: return "it is empty: write the document"
        case "`": return "it has a Markdown fence: remove the backticks"
        case "/", "#": return "JSON has no comments: remove the one"
        case "}" where previous == UInt8(ascii: ","), "]" where previous == UInt8(ascii: ","):
            return "JSON has no trailing commas: remove the one before the bracket"
        case "'", "\u{201C}", "\u{201D}", "\u{201E}", "\u{2018}", "\u{2019}":
            return "JSON needs straight double quotes: replace the quotes"
        case "\u{A0}", "\u{FEFF}", "\u{200B}": return "there is a non-breaking or zero-width space: remove it"
        default: return nil
        }
    }
}
