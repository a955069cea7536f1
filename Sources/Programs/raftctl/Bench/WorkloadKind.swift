import ArgumentParser

/// The values of `raftctl bench --workload`.
enum WorkloadKind: String, ExpressibleByArgument, CaseIterable {
    case puts
    case mixed
    case sessions

    /// The nouns of reports and messages, in the singular.
    var writeNoun: String { self == .sessions ? "append" : "put" }
    var operationNoun: String { self == .sessions ? "turn" : "request" }
    var itemNoun: String { self == .sessions ? "session log" : "key" }
}
