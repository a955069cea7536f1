import Testing

/// Which target may import what: `docs/ARCHITECTURE.md` tells why.
@Suite struct ModuleRules {
    /// Rules that are stricter than the target's `Layer`: it imports only these. A new target needs no line.
    static let stricterImports: [String: Set<String>] = [
        "Bytes": ["CCRC32C"],
        "Raft": ["Bytes"],
        "Etcd": ["Bytes"],
        "StateMachine": ["Bytes", "Raft", "Etcd"],
        "ReplicaTypes": ["Bytes", "Raft", "Etcd", "StateMachine"],
        "Diagnostics": ["Bytes", "Raft", "StateMachine"],
        "Chunks": ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics"],
        "Links": ["Bytes", "Raft", "StateMachine"],
        "Members": ["Bytes", "Raft", "Diagnostics"],
        "Replica": [
            "Bytes", "Raft", "Etcd", "StateMachine", "ReplicaTypes", "Diagnostics", "Chunks", "Links", "Members",
            "Compaction",
        ],
        "HTTP": ["Bytes"],
        "API": ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "Page", "Etcd"],
        "MCP": ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "HTTP", "API"],
        "EtcdAPI": ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API", "Etcd"],
        "Invariants": [],
        "History": ["Bytes"],
        "Console": ["Bytes", "CArguments", "Glibc"],
        "TLS": ["CLibSSL", "Glibc"],
        "HTTP2": ["Bytes", "CNGHTTP2"],
        "Reactor": ["Bytes", "CLibUV", "TLS", "Glibc", "Synchronization"],
        "Transport": ["Bytes", "HTTP", "HTTP2", "Reactor", "TLS", "Glibc"],
        "Storage": ["Raft", "StateMachine", "CWriteback", "Glibc", "Synchronization"],
        "Startup": [
            "Bytes", "Raft", "StateMachine", "Replica", "HTTP", "Reactor", "Storage", "Console", "TLS",
            "Etcd", "ArgumentParser", "Logging", "Glibc", "FoundationEssentials",
        ],
        "Node": [
            "Bytes", "Raft", "StateMachine", "Replica", "HTTP", "API", "Reactor", "Transport", "Storage",
            "Startup", "Logging", "Glibc", "Synchronization", "MCP", "Console",
            "TLS", "Etcd", "EtcdAPI", "HTTP2", "Diagnostics",
        ],
        "raftd": ["Node"],
        "Load": ["Bytes", "HTTP", "Reactor", "Transport"],
        "Replay": ["Bytes", "Raft", "Etcd", "StateMachine"],
        "Backups": ["Bytes", "Raft", "StateMachine", "Replay", "TLS"],
        "Export": ["Bytes", "Raft", "HTTP", "StateMachine", "Replay", "TLS"],
        "EtcdImport": ["Bytes", "StateMachine"],
        "raftctl": [
            "Bytes", "HTTP", "Reactor", "Transport", "TLS", "Raft", "StateMachine", "Storage", "ArgumentParser",
            "Glibc", "Console", "Etcd", "Load", "Replay", "Backups", "Export", "EtcdImport", "Synchronization",
            "Startup",
        ],
        "Simulation": ["Bytes", "Raft", "StateMachine", "Replica", "History", "Etcd", "HTTP", "API", "EtcdAPI"],
        "raftsim": ["Simulation", "Console", "Glibc"],
    ]

    @Test func everyTargetIsInALayer() throws {
        let targets = try LayeredTarget.all.get()
        let known = Layer.allCases.map(\.rawValue) + targets.map(\.path)
        #expect(try Repository.names(in: "Sources").filter { !known.contains("Sources/\($0)") } == [])
        #expect(Set(Self.stricterImports.keys).subtracting(targets.map(\.name)) == [])
    }

    @Test func targetsImportOnlyWhatTheyMay() throws {
        var allowed: [String: Set<String>] = [:]
        for target in try LayeredTarget.all.get() {
            let permitted = try target.permittedImports()
            allowed[target.name] = permitted.intersection(Self.stricterImports[target.name] ?? permitted)
        }
        try expectNoViolation { file, code in
            code.imports.filter { allowed[file.target]?.contains($0.value.module) != true }
                .map { ($0.line, "\(file.target) may not import \($0.value.module)") }
        }
    }

    /// `CommandLine` may find no arguments: `Sources/IO/CArguments/arguments.c` tells why.
    @Test func argumentsComeFromC() throws {
        try expectNoViolation { _, code in
            code.lines.enumerated().filter { $0.element.contains("CommandLine.") }
                .map { ($0.offset + 1, "takes arguments from CommandLine; Console has them") }
        }
    }

    /// The one target that may import a C library.
    private static let owners = ["CLibUV": "Reactor", "CLibSSL": "TLS", "CNGHTTP2": "HTTP2"]

    /// With imports internal by default the compiler keeps a library's types out of `public` declarations, unless the
    /// import itself is opened.
    @Test func aLibraryIsImportedByOneTargetAndNeverPassedOn() throws {
        try expectNoViolation { file, code in
            code.imports.compactMap { line, value in
                guard let owner = Self.owners[value.module] else { return nil }
                if file.target != owner { return (line, "only \(owner) may import \(value.module)") }
                let isOpened = value.modifiers.contains { ["public", "@_exported"].contains($0) }
                return isOpened ? (line, "\(value.module) may not be imported for others") : nil
            }
        }
    }

    @Test func theReactorsDeclarationsDoNotNameLibuv() throws {
        try expectNoViolation { file, code in
            guard file.target == "Reactor" else { return [] }
            return publicSignatures(in: code).filter { $0.text.contains("uv_") }
                .map { ($0.line, "a public declaration names libuv: \($0.text)") }
        }
    }

    /// Each `public` declaration up to its body, put together when its parameters take several lines.
    private func publicSignatures(in code: SwiftCode) -> [(line: Int, text: String)] {
        code.lines.indices.filter { index in
            let words = code.lines[index].split(separator: " ")
            return words.contains("public") && !words.contains("import")
        }.map { start in
            var text = ""
            for line in code.lines[start...] {
                text += line.prefix { $0 != "{" }
                let isClosed = text.count(where: { $0 == "(" }) <= text.count(where: { $0 == ")" })
                if line.contains("{") || isClosed { break }
            }
            return (line: start + 1, text: text)
        }
    }
}

/// Judges every Swift file of the product and the simulator and reports all violations as `path:line: what`.
func expectNoViolation(
    sourceLocation: SourceLocation = #_sourceLocation,
    _ violations: (RepositoryFile, SwiftCode) -> [(line: Int, what: String)]
) throws {
    let sources = try Sources.all.get()
    #expect(!sources.isEmpty, sourceLocation: sourceLocation)
    let found = sources.flatMap { file, code in
        violations(file, code).map { "\(file.path):\($0.line): \($0.what)" }
    }
    #expect(found.isEmpty, "\(found.joined(separator: "\n"))", sourceLocation: sourceLocation)
}

/// Every Swift file of the product and the simulator, read once for all rules.
private enum Sources {
    static let all = Result {
        try ["Sources", Layer.simulator.rawValue].flatMap { try Repository.files(under: $0, extensions: ["swift"]) }
            .map { (file: $0, code: SwiftCode($0.text)) }
    }
}
