import Bytes
import HTTP

/// Draws texts and counts at their limits, and just below and above them.
final class LimitDraws {
    /// Characters that grow in a URL or in JSON, or neither.
    private static let characters: [String] = ["x", "\u{E9}", "%", "\u{1}"]

    private var random: SeededRandom
    private var character: String = "x"
    private(set) var isExact: Bool = true
    private var lastSerial: Int = 0

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    /// Within a round, names with the same limit are mostly equal, so requests find what earlier ones have stored.
    /// - Parameter isExact: true if everything is plain text exactly at its limit, and so is accepted.
    func beginRound(isExact: Bool) {
        self.isExact = isExact
        character = isExact ? "x" : random.pick(Self.characters)
    }

    /// A number that was not drawn before.
    func serial() -> String {
        lastSerial += 1
        return String(lastSerial)
    }

    func count(_ limit: Int) -> Int {
        isExact || random.chance(80) ? limit : random.pick([1, limit - 1, limit + 1, limit + 17])
    }

    /// - Parameter limit: in bytes, with the prefix.
    func text(_ limit: Int, prefix: String = "") -> String {
        let free = max(0, count(limit) - prefix.utf8.count)
        let size = character.utf8.count
        return prefix + String(repeating: character, count: free / size) + String(repeating: "x", count: free % size)
    }

    /// Such a text as a JSON string.
    func json(_ limit: Int, prefix: String = "") -> String { Self.json(text(limit, prefix: prefix)) }

    /// Such a text in a URL.
    func url(_ limit: Int, prefix: String = "") -> String { Self.url(text(limit, prefix: prefix)) }

    /// Such a text as bytes in etcd's JSON.
    func base64(_ limit: Int, prefix: String = "") -> String { Self.base64(text(limit, prefix: prefix)) }

    /// The elements of a JSON array or object, without its brackets.
    func list(_ limit: Int, _ element: (Int) -> String) -> String {
        (0..<count(limit)).map(element).joined(separator: ",")
    }

    static func json(_ text: String) -> String { String(decoding: JSONValue.string(text).encoded, as: UTF8.self) }
    static func url(_ text: String) -> String { RequestTarget.percentEncoded(Array(text.utf8)) }
    static func base64(_ text: String) -> String { "\"\(Base64.encode(Array(text.utf8)))\"" }
}
