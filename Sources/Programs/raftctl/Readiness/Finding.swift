import Bytes

/// The outcome of one check of `raftctl health --production`.
struct Finding {
    let check: String
    let message: String
    /// `nil` if the check has passed.
    let remedy: String?
    /// Advice for a check that has passed. It does not change the exit status.
    var warning: String?

    static func passed(_ check: String, _ message: String) -> Finding {
        Finding(check: check, message: message, remedy: nil)
    }

    static func failed(_ check: String, _ message: String, remedy: String) -> Finding {
        Finding(check: check, message: message, remedy: remedy)
    }
}

extension [Finding] {
    var isReady: Bool { allSatisfy { $0.remedy == nil } }

    /// The verdict, a line for each check, and below each failure its remedy.
    var text: String {
        let failures: Int = count { $0.remedy != nil }
        let verdict: String =
            isReady ? "Ready for production." : "NOT READY for production: \(failures) of \(count) checks failed."
        let rows: [[String]] = flatMap { finding in
            let label: String = finding.remedy != nil ? "FAIL" : finding.warning != nil ? "warn" : "ok"
            return [[label, finding.check, ShownText.line(finding.message)]]
                + ((finding.remedy ?? finding.warning).map { [["", "", ShownText.line($0)]] } ?? [])
        }
        return "\(verdict)\n\n\(TextTable(rows).text)"
    }

    var document: JSONValue {
        .array(
            map {
                [
                    "check": .string($0.check), "ok": .bool($0.remedy == nil), "message": .string($0.message),
                    "remedy": $0.remedy.map(JSONValue.string) ?? .null,
                    "warning": $0.warning.map(JSONValue.string) ?? .null,
                ]
            })
    }
}
