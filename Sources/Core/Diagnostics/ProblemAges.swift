import Bytes

/// The time for which each problem has lasted. Members exchange it in their reports, so that it outlasts a restart and
/// a change of the leader, and depends on no wall clock.
public struct ProblemAges: Sendable {
    /// By ``key(_:_:)``.
    private var seconds: [String: Double] = [:]

    public init() {}

    /// The highest age that any of the reports has for each problem.
    init(merging reports: [MemberReport]) {
        for entry in reports.flatMap({ $0.document["problem_ages"]?.object?.members ?? [] }) {
            seconds[entry.key] = max(seconds[entry.key] ?? 0, entry.value.double ?? 0)
        }
    }

    /// - Parameter member: empty for a problem of the whole cluster.
    subscript(kind: Trouble.Kind, member: String) -> Double {
        get { seconds[Self.key(kind, member)] ?? 0 }
        set { seconds[Self.key(kind, member)] = newValue }
    }

    /// The ages after some more time.
    public func advanced(bySeconds elapsed: Double) -> ProblemAges {
        var later = self
        later.seconds = seconds.mapValues { $0 + elapsed }
        return later
    }

    var document: JSONValue {
        .object(
            JSONObject(
                seconds.sorted { $0.key < $1.key }.map { JSONObject.Member(key: $0.key, value: .number($0.value)) }))
    }

    private static func key(_ kind: Trouble.Kind, _ member: String) -> String {
        "\((kind.explainsAbsence ? .unreachable : kind).rawValue) \(member)"
    }
}
