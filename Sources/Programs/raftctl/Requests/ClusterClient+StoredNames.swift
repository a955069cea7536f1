import Bytes
import Console
import HTTP

extension ClusterClient {
    /// Bounds the requests for one hint.
    private static let maximumProbes: Int = 64

    /// A sentence that names the stored form of a session's name; empty if there is none. The adapters percent-encode
    /// parts of names, and `/ui` shows them decoded.
    func storedNameHint(for shown: String, isPrefix: Bool = false) -> String {
        let pieces: [[String]] = Self.spellings(of: shown)
        guard pieces.contains(where: { $0.count > 1 }) else { return "" }
        var open: [(text: String, count: Int)] = [("", 0)]
        for _ in 0..<Self.maximumProbes {
            guard let (text, count) = open.popLast() else { break }
            // The token may read only longer prefixes.
            let first: Result<String?, any Error> = Result { count == 0 ? "" : try firstSession(withPrefix: text) }
            if case .success(nil) = first { continue }
            if case .failure(let error) = first, (error as? ToolFailure)?.status != ToolExit.accessDenied { break }
            if count < pieces.count {
                open += pieces[count].reversed().map { (text + $0, count + 1) }
            } else if text != shown, case .success(let name) = first, isPrefix || name == text {
                return "it is stored as \(ShownText.shown(Array(text.utf8), limit: 1024)): use that"
            }
        }
        return ""
    }

    /// Splits a name after each character that may be encoded. Each piece has its literal and its encoded spelling.
    private static func spellings(of name: String) -> [[String]] {
        var pieces: [[String]] = []
        var plain: String = ""
        for text in name.unicodeScalars.map(String.init) {
            let encoded: String = RequestTarget.percentEncoded(text.utf8)
            if encoded == text {
                plain += text
            } else {
                pieces.append([plain + text, plain + encoded])
                plain = ""
            }
        }
        return plain.isEmpty ? pieces : pieces + [[plain]]
    }

    private func firstSession(withPrefix prefix: String) throws -> String? {
        let target: String = "/v1/sessions?prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        return try PagedList(target: target, member: "sessions", isStale: true).page(after: nil, limit: 1, on: self)
            .items.first?.string
    }

    /// The error for a session log that was not found.
    func absence(ofSession name: String, _ problem: String = "does not exist") -> ToolFailure {
        let hint: String = storedNameHint(for: name)
        return ToolFailure("session \(name) \(problem)\(hint.isEmpty ? "" : "; \(hint)")", ToolExit.keyAbsent)
    }

    /// Explains an empty result on stderr, if the name has another stored form.
    func mentionStoredName(of name: String, isPrefix: Bool) {
        let hint: String = storedNameHint(for: name, isPrefix: isPrefix)
        if !hint.isEmpty { Console.complain("no session log has the \(isPrefix ? "prefix" : "name") \(name); \(hint)") }
    }
}
