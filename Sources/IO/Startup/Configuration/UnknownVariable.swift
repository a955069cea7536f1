import Bytes

/// An environment variable that looks like a setting of raftd, but is none.
struct UnknownVariable: Sendable, Equatable, CustomStringConvertible {
    /// Used by raftd's clients, build and tests.
    private static let foreign: Set<String> = [
        "TOKEN", "URL", "BIN_DIR", "TARGETS", "REWRITE", "TEST_SEED", "SEEDS", "FUZZ", "FUZZ_BIN", "TORTURE_SECLUDED",
    ]
    /// The names that other servers have for these flags.
    private static let synonyms: [String: FlagName] = [
        "DATA": .sessionDBPath, "DATA_DIR": .sessionDBPath, "DATA_PATH": .sessionDBPath, "DB_PATH": .sessionDBPath,
        "CONFIG_FILE": .config, "TLS_CERT": .httpCert, "HTTPS_CERT": .httpCert,
    ]
    private static let prefix: String = "RAFTD_"

    let name: String
    /// The flag that was probably meant, if nothing else sets it.
    let intended: FlagName?

    /// Never has the value, which may be a secret.
    var description: String {
        let advice =
            intended.map { ": did you mean \($0.environmentName)? Correct or unset it" }
            ?? " and is ignored: raftd --help lists the settings"
        let shown = name.unicodeScalars.first == "\u{FEFF}" ? "\(name.dropFirst()) after a byte order mark" : nil
        return "the variable \(shown ?? Printable.text(name)) is not a setting\(advice)"
    }

    /// - Parameter isSet: tells whether a flag has a value from any source.
    static func all(in surroundings: Surroundings, isSet: (FlagName) -> Bool) -> [UnknownVariable] {
        let known = Set(FlagName.allCases.map(\.environmentName) + [FlagName.dataDirectoryVariable])
        return surroundings.variableNames.sorted().compactMap { name in
            let plain = SavedText.trimmed(name).uppercased().replacing("-", with: "_")
            guard plain.hasPrefix(prefix), !known.contains(name) else { return nil }
            let suffix = String(plain.dropFirst(prefix.count))
            guard !foreign.contains(suffix), !isServiceLink(name, surroundings) else { return nil }
            let flag = synonyms[suffix] ?? similarFlag(to: plain)
            return UnknownVariable(name: name, intended: flag.flatMap { isSet($0) ? nil : $0 })
        }
    }

    /// Short names and words allow one edit only, so that a script's own `RAFTD_CLUSTER_ID` is not taken for `RAFTD_CLUSTER_CA`.
    private static func similarFlag(to name: String) -> FlagName? {
        guard !name.hasSuffix("_IP") else { return nil }
        let isShort = name.count < prefix.count + 7 || name.dropLast(2).hasSuffix("_")
        return FlagName.allCases.map { (flag: $0, edits: name.difference(from: $0.environmentName)) }
            .map { (flag: $0.flag, distance: max($0.edits.insertions.count, $0.edits.removals.count)) }
            .filter { $0.distance <= (isShort ? 1 : 2) }.min { $0.distance < $1.distance }?.flag
    }

    /// True for the variables that Kubernetes injects for a Service named `raftd` or `raftd-…`.
    private static func isServiceLink(_ name: String, _ surroundings: Surroundings) -> Bool {
        let words = name.split(separator: "_")
        let hasPortNumber = zip(words, words.dropFirst()).contains { $0 == "PORT" && $1.allSatisfy(\.isNumber) }
        return hasPortNumber || name.hasSuffix("_SERVICE_HOST") || name.contains("_SERVICE_PORT")
            || name.hasSuffix("_PORT") && surroundings.variable(name)?.contains("://") == true
    }
}
