import Bytes

/// The place of a session log in a list by last change: the newest first, and equal revisions by name.
public struct SessionCursor: Sendable, Comparable {
    let revision: UInt64
    let name: [UInt8]

    init(revision: UInt64, name: [UInt8]) {
        self.revision = revision
        self.name = name
    }

    /// Parses ``text``.
    public init?(text: [UInt8]) {
        guard let colon = text.firstIndex(of: UInt8(ascii: ":")),
            let revision = UInt64(String(decoding: text[..<colon], as: UTF8.self))
        else { return nil }
        self.init(revision: revision, name: Array(text[(colon + 1)...]))
    }

    /// `REVISION:NAME`.
    var text: [UInt8] { Array("\(revision):".utf8) + name }

    public static func < (left: SessionCursor, right: SessionCursor) -> Bool {
        left.revision != right.revision ? left.revision > right.revision : KeyOrder.precedes(left.name, right.name)
    }
}
