import Bytes

/// One page of a search through the session logs with a prefix: the newest log first, and its newest entry first.
public struct SessionSearch: Sendable, Equatable {
    /// The sizes that the text may have, in bytes.
    public static let textBytes: ClosedRange<Int> = 1...1024

    /// The place at which a search continues.
    public struct Cursor: Sendable, Equatable {
        let log: SessionCursor
        /// The entries of that log before this index remain.
        var end: UInt64
        /// A bit for each word that the later entries of that log have.
        var found: UInt64 = 0

        /// `END/` or `END.FOUND/`, and the text of `log`.
        public var text: [UInt8] { Array((found == 0 ? "\(end)/" : "\(end).\(found)/").utf8) + log.text }
    }

    public struct Match: Sendable, Equatable {
        public let session: [UInt8]
        public let index: UInt64
        /// Unix time in milliseconds.
        public let timestamp: UInt64
        /// UTF-8.
        public let excerpt: [UInt8]
    }

    public var prefix: [UInt8]
    let text: [UInt8]
    let mode: SearchMode
    var start: Cursor?
    var limit: Int
    /// True if the caller scans the entries itself.
    var defersScan: Bool = false

    /// - Precondition: `text` is valid UTF-8, and `limit` at least 1.
    public init(for text: [UInt8], mode: SearchMode, prefix: [UInt8], after start: Cursor?, limit: Int) {
        self.text = text
        self.mode = mode
        self.prefix = prefix
        self.start = start
        self.limit = limit
    }
}

extension SessionSearch.Cursor {
    /// Parses ``text``.
    public init?(text: [UInt8]) {
        guard let slash = text.firstIndex(of: UInt8(ascii: "/")) else { return nil }
        let numbers: [UInt64?] = text[..<slash].split(separator: UInt8(ascii: "."), maxSplits: 1)
            .map { UInt64(String(decoding: $0, as: UTF8.self)) }
        guard let end = numbers.first ?? nil, let found = numbers.count > 1 ? numbers[1] : 0,
            let log = SessionCursor(text: Array(text[(slash + 1)...]))
        else { return nil }
        self.init(log: log, end: end, found: found)
    }
}
