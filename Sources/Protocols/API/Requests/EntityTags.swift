import HTTP

/// The value of If-Match or If-None-Match (RFC 9110, sections 8.8.3, 13.1.1 and 13.1.2).
enum EntityTags: Equatable {
    struct Tag: Equatable {
        let isWeak: Bool
        /// `nil` for a tag that this server never sends: it matches nothing.
        let revision: UInt64?
    }

    case any
    case list([Tag])

    /// Parses all header lines of one name; `nil` if there are none.
    /// - Throws: 400 if a line is not a list of entity tags.
    init?(_ lines: [ArraySlice<UInt8>], header: String) throws(APIError) {
        guard !lines.isEmpty else { return nil }
        if lines.allSatisfy({ $0.count == 1 && $0.first == UInt8(ascii: "*") }) {
            self = .any
            return
        }
        let list = lines.count == 1 ? lines[0] : ArraySlice(lines.joined(separator: [UInt8(ascii: ",")]))
        var rest = list
        var tags: [Tag] = []
        while let tag = EntityTags.readTag(&rest) { tags.append(tag) }
        guard rest.isEmpty, !tags.isEmpty else {
            let text = String(decoding: list, as: UTF8.self)
            throw .badRequest(
                "invalid_precondition", "\(header) must be `*` or a list of quoted entity tags, not `\(text)`")
        }
        self = .list(tags)
    }

    /// Weak comparison (RFC 9110, section 8.8.3.2).
    func matchesWeakly(_ revision: UInt64) -> Bool {
        switch self {
        case .any: true
        case .list(let tags): tags.contains { $0.revision == revision }
        }
    }

    /// Removes one tag and the comma after it from `rest`; `nil` if there is none.
    private static func readTag(_ rest: inout ArraySlice<UInt8>) -> Tag? {
        var input = rest.drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") || $0 == UInt8(ascii: ",") }
        let isWeak = input.first == UInt8(ascii: "W") && input.dropFirst().first == UInt8(ascii: "/")
        if isWeak { input = input.dropFirst(2) }
        guard input.first == UInt8(ascii: "\""), let end = input.dropFirst().firstIndex(of: UInt8(ascii: "\"")) else {
            if input.isEmpty { rest = input }
            return nil
        }
        let opaque = input[(input.startIndex + 1)..<end]
        let others = input[(end + 1)...].drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
        guard others.isEmpty || others.first == UInt8(ascii: ",") else { return nil }
        rest = others
        return Tag(isWeak: isWeak, revision: canonicalRevision(opaque))
    }

    private static func canonicalRevision(_ digits: ArraySlice<UInt8>) -> UInt64? {
        digits.count > 1 && digits.first == UInt8(ascii: "0") ? nil : Decimal.number(utf8: digits)
    }
}
