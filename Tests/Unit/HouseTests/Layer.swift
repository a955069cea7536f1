/// A layer of the architecture. A target belongs to one by its folder, and gets that layer's rule.
enum Layer: String, CaseIterable {
    case core = "Sources/Core"
    case protocols = "Sources/Protocols"
    case io = "Sources/IO"
    case formats = "Sources/Formats"
    case programs = "Sources/Programs"
    case simulator = "Tests/Simulator"

    struct Rule {
        /// The other layers whose targets it may import.
        let uses: [Layer]
        /// True if it may import the system's modules, and libraries that use them.
        let performsIO: Bool
        var also: Set<String> = []
        var except: Set<String> = []
    }

    var rule: Rule {
        switch self {
        case .core: Rule(uses: [], performsIO: false)
        // With `Replica`, an API could bypass authorization.
        case .protocols: Rule(uses: [.core], performsIO: false, except: ["Replica"])
        case .io: Rule(uses: [.core, .protocols], performsIO: true)
        // `TLS` has SHA-256.
        case .formats: Rule(uses: [.core, .protocols], performsIO: false, also: ["TLS"])
        case .programs: Rule(uses: [.core, .protocols, .io, .formats], performsIO: true)
        case .simulator: Rule(uses: [.core, .protocols], performsIO: false)
        }
    }
}

/// A target of the product or the simulator.
struct LayeredTarget {
    /// The targets that lie outside the folder of their layer.
    private static let outside: [String: Layer] = [
        "Sources/Raft": .core, "Sources/CLibUV": .io, "Sources/Node": .programs,
    ]
    private static let systemModules: Set<String> = [
        "Glibc", "Synchronization", "ArgumentParser", "Logging", "FoundationEssentials",
    ]

    /// The libraries that a target without I/O may import for computation.
    private static let plumbing: [String: [String]] = [
        "Bytes": ["DequeModule", "FoundationEssentials", "Glibc"], "Replica": ["HeapModule"],
    ]

    static let all = Result {
        try outside.map { LayeredTarget(path: $0.key, layer: $0.value) }
            + Layer.allCases.flatMap { layer in
                try Repository.names(in: layer.rawValue).map {
                    LayeredTarget(path: "\(layer.rawValue)/\($0)", layer: layer)
                }
            }
    }

    let path: String
    let layer: Layer

    var name: String { String(path.split(separator: "/").last ?? "") }

    /// The modules that the rule of its layer permits.
    func permittedImports() throws -> Set<String> {
        // The simulator's command line prints the results.
        let rule = name == "raftsim" ? Layer.programs.rule : layer.rule
        let targets = try Self.all.get().filter { $0.layer == layer || rule.uses.contains($0.layer) }.map(\.name)
        return rule.also.union(targets + Self.plumbing[name, default: []]).union(
            rule.performsIO ? Self.systemModules : []
        ).subtracting(rule.except)
    }
}
