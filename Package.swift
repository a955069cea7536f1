// swift-tools-version: 6.2
import PackageDescription

// Decisions 0006 and 0032 in docs/decisions have the measurement behind each unsafe flag and environment variable.

let common: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    // A module that is emitted separately has no cross-module optimization, and is type-checked twice.
    .unsafeFlags(["-no-emit-module-separately-wmo"], .when(configuration: .release)),
]

/// For targets without I/O: unsafe code there must be marked.
let pure: [SwiftSetting] = [.strictMemorySafety()]

/// An internal option of the compiler, which an untested release may reject.
#if compiler(>=6.4)
let inliningLimit: [String] = []
#else
let inliningLimit: [String] = ["-Xllvm", "-cmo-function-size-limit=100"]
#endif

/// For targets off the request path. `scripts/build` passes -Onone for these and for the dependencies.
let cold: [SwiftSetting] = [
    .unsafeFlags(
        ["-enforce-exclusivity=unchecked", "-cross-module-optimization"] + inliningLimit,
        .when(configuration: .release))
]

/// For targets that every release build optimizes.
let hot: [SwiftSetting] = cold + [.unsafeFlags(["-Xfrontend", "-O"], .when(configuration: .release))]

/// Imports `Invariants` into every file, so that a failed precondition keeps its message in a release build.
let invariants: [SwiftSetting] = [.unsafeFlags(["-Xfrontend", "-import-module", "-Xfrontend", "Invariants"])]

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")

/// `Replica` re-exports these, and SwiftPM rebuilds a target only when a direct dependency changes.
let replicaParts: [Target.Dependency] = ["Chunks", "Links", "Members", "ReplicaTypes", "Diagnostics"]
let replica: [Target.Dependency] = ["Replica"] + replicaParts

let package = Package(
    name: "raftd",
    products: [
        .executable(name: "raftd", targets: ["raftd"]),
        .executable(name: "raftctl", targets: ["raftctl"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    ],
    targets: [
        // The pure core: values in, values out.
        .target(name: "Invariants", swiftSettings: common + pure + hot),
        .target(name: "CCRC32C"),
        .module("Bytes", ["CCRC32C"], pure + hot),
        .module("Raft", ["Bytes"], pure + hot),
        .module("Etcd", ["Bytes"], pure + hot),
        .module("StateMachine", ["Bytes", "Raft", "Etcd"], pure + hot),
        .module("ReplicaTypes", ["Bytes", "Raft", "Etcd", "StateMachine"], pure + hot),
        .module("Diagnostics", ["Bytes", "Raft", "StateMachine"], pure + cold),
        .module("Chunks", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics"], pure + hot),
        .module("Links", ["Bytes", "Raft", "StateMachine"], pure + hot),
        .module("Members", ["Bytes", "Raft", "Diagnostics"], pure + hot),
        .module("Replica", replicaParts + ["Bytes", "Raft", "Etcd", "StateMachine"], pure + hot),
        .module("HTTP", ["Bytes"], pure + hot),
        // The operator's page, as bytes.
        .target(name: "Page", exclude: ["html", "scripts", "styles"]),
        .module(
            "API", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "Page", "Etcd"], pure + hot),

        .module("MCP", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API"], pure + hot),
        .module(
            "EtcdAPI", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API", "Etcd"],
            pure + hot),

        // Checks client histories, independently of how raftd works.
        .module("History", ["Bytes"], pure + hot),

        // The only targets that perform I/O.
        .target(name: "CArguments"),
        .module("Console", ["Bytes", "CArguments"], hot),
        .systemLibrary(name: "CLibUV", pkgConfig: "libuv", providers: [.apt(["libuv1-dev"])]),
        .systemLibrary(name: "CLibSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .module("TLS", ["CLibSSL"], hot),
        .systemLibrary(name: "CNGHTTP2", pkgConfig: "libnghttp2", providers: [.apt(["libnghttp2-dev"])]),
        .module("HTTP2", ["Bytes", "CNGHTTP2"], hot),
        .module("Reactor", ["Bytes", "CLibUV", "TLS"], hot),
        .module("Transport", ["Bytes", "HTTP", "HTTP2", "Reactor", "TLS"], hot),
        .target(name: "CWriteback"),
        .module("Storage", ["Raft", "StateMachine", "CWriteback"], hot),
        .module(
            "Startup",
            replica + [
                "Bytes", "Raft", "StateMachine", "HTTP", "Reactor", "Storage", "Console", "TLS", "Etcd", argumentParser,
                logging,
            ], cold),
        .module(
            "Node",
            replica + [
                "Bytes", "Raft", "StateMachine", "HTTP", "API", "MCP", "Reactor", "Transport", "Storage", "Console",
                "TLS", "Etcd", "EtcdAPI", "HTTP2", "Startup", logging,
            ], hot),
        .program("raftd", ["Node"], hot),
        .module("Load", ["Bytes", "HTTP", "Reactor", "Transport"], hot),
        .module("Replay", ["Bytes", "Raft", "Etcd", "StateMachine"], pure + hot),
        .module("Backups", ["Bytes", "Raft", "StateMachine", "Replay", "TLS"], pure + cold),
        .module("Export", ["Bytes", "Raft", "HTTP", "StateMachine", "Replay"], pure + hot),
        .module("EtcdImport", ["Bytes", "StateMachine"], pure + hot),
        .program(
            "raftctl",
            [
                "Load", "Replay", "Backups", "Export", "EtcdImport", "Bytes", "HTTP", "Reactor", "Transport", "TLS",
                "Raft", "StateMachine", "Storage", "Startup", "Console", "Etcd", argumentParser,
            ], cold),

        // The same Replica under a virtual clock, network and disk.
        .module(
            "Simulation", replica + ["Bytes", "Raft", "StateMachine", "History", "Etcd", "HTTP", "API", "EtcdAPI"],
            pure + hot),
        .program("raftsim", ["Simulation", "Console"], hot),

        .support("Tiers", [], path: "Tests/Support/Tiers"),
        .tests("BytesTests", ["Bytes"]),
        .tests("HistoryTests", ["History", "Bytes"], exclude: ["Histories"]),
        .tests("RaftTests", ["Raft", "Bytes"], exclude: ["Scripts"]),
        .tests("StateMachineTests", ["StateMachine", "Raft", "Bytes"]),
        .tests("ChunksTests", ["Chunks", "ReplicaTypes", "Diagnostics", "StateMachine", "Raft", "Bytes"]),
        .tests("ReplicaTests", replica + ["Simulation", "API", "StateMachine", "Raft", "Bytes"]),
        .tests("SimulationTests", replica + ["Simulation", "History", "StateMachine", "Raft", "Bytes"]),
        .tests("MCPTests", replica + ["MCP", "API", "HTTP", "StateMachine", "Raft", "Bytes", "Requests"]),
        .tests("EtcdTests", replica + ["EtcdAPI", "Etcd", "HTTP2", "HTTP", "API", "StateMachine", "Raft", "Bytes"]),
        .tests("HTTPTests", ["HTTP", "Bytes"]),
        // HTTP requests and error responses.
        .support("Requests", ["API", "HTTP", "StateMachine", "Raft", "Bytes"], path: "Tests/Support/Requests"),
        .tests(
            "APITests",
            replica + ["API", "Export", "Replay", "Etcd", "HTTP", "StateMachine", "Raft", "Bytes", "Requests"]),
        .tests("ConsoleTests", ["Console"]),
        .tests("TLSTests", ["TLS", "CLibSSL", "Bytes"]),
        .tests("ReactorTests", ["Reactor", "Bytes"]),
        .tests("TransportTests", ["Transport", "HTTP", "Reactor", "TLS", "Bytes"]),
        // Temporary folders and parsed command lines.
        .support("Fixtures", ["Startup", "Raft"], path: "Tests/Support/Fixtures"),
        .tests("StartupTests", replica + ["Startup", "Fixtures", "StateMachine", "Storage", "Raft", "HTTP", "Bytes"]),
        .tests(
            "NodeTests",
            replica + [
                "Node", "Transport", "Reactor", "Storage", "StateMachine", "Raft", "HTTP", "API", "Bytes", "MCP",
                "Etcd", "EtcdAPI", "TLS", "Requests", "Fixtures",
            ]),
        .tests("RaftctlTests", ["raftctl", "Replay", "Transport", "TLS", "HTTP", "Reactor", "Bytes"]),
        .tests("BackupsTests", ["Backups", "Replay", "Export", "StateMachine", "Etcd", "Raft", "Bytes", "TLS"]),
        .tests("EtcdImportTests", ["EtcdImport", "StateMachine", "Etcd", "Raft", "Bytes"]),
        .tests("HouseTests", []),

        // Properties that must hold for any input, the fuzzer, and the replay of its corpus.
        .module(
            "Fuzzing",
            replica + [
                "Bytes", "Raft", "StateMachine", "HTTP", "API", "MCP", "Simulation", "TLS", "Etcd", "HTTP2",
                "EtcdImport",
            ], cold, path: "Tests/Fuzz/Targets"),
        .program("raftfuzz", ["Fuzzing", "Console"], cold, path: "Tests/Fuzz/Program"),
        .tests("FuzzTests", ["Fuzzing"], path: "Tests/Fuzz/Replay"),
    ]
)

extension Target {
    @MainActor
    static func module(_ name: String, _ dependencies: [Dependency], _ settings: [SwiftSetting], path: String? = nil)
        -> Target
    {
        .target(
            name: name, dependencies: dependencies + ["Invariants"], path: path,
            swiftSettings: common + invariants + settings)
    }

    @MainActor
    static func program(_ name: String, _ dependencies: [Dependency], _ settings: [SwiftSetting], path: String? = nil)
        -> Target
    {
        .executableTarget(
            name: name, dependencies: dependencies + ["Invariants"], path: path,
            swiftSettings: common + invariants + settings)
    }

    /// Code that tests share. It is a library, because Swift Build lets no target depend on a test target.
    @MainActor
    static func support(_ name: String, _ dependencies: [Dependency], path: String) -> Target {
        .target(name: name, dependencies: dependencies, path: path, swiftSettings: common)
    }

    @MainActor
    static func tests(_ name: String, _ dependencies: [Dependency], path: String? = nil, exclude: [String] = [])
        -> Target
    {
        .testTarget(
            name: name, dependencies: dependencies + ["Tiers"], path: path, exclude: exclude, swiftSettings: common)
    }
}

let folders: [String: String] = [
    "Sources/Core": "Replica ReplicaTypes StateMachine Chunks Links Members Diagnostics Etcd Bytes Invariants CCRC32C",
    "Sources/Protocols": "HTTP API MCP EtcdAPI Page",
    "Sources/IO": "Reactor Transport Storage Startup Console TLS HTTP2 CArguments CLibSSL CNGHTTP2 CWriteback",
    "Sources/Formats": "Replay Backups Export EtcdImport",
    "Sources/Programs": "raftd raftctl Load",
    "Tests/Simulator": "Simulation History raftsim",
]
for (folder, names) in folders {
    for target in package.targets where names.split(separator: " ").contains(target.name[...]) {
        target.path = "\(folder)/\(target.name)"
    }
}

// These targets wait until a core is idle, instead of delaying the longest chain of targets. The binaries then link
// code that they do not use, so `scripts/build` asks for this only when it has no options.
if Context.environment["RAFTD_BUILD_ORDER"] != nil {
    let waiting: [String: [Target.Dependency]] = [
        "HTTP": ["Raft", "Etcd"], "TLS": ["HTTP"], "HTTP2": ["HTTP"], "Replay": ["EtcdAPI", "MCP"],
        "EtcdImport": ["EtcdAPI", "MCP"],
    ]
    for target in package.targets { target.dependencies += waiting[target.name] ?? [] }
}

// SwiftPM builds one product or everything. RAFTD_TARGETS="raftd raftctl" keeps these targets and their dependencies.
if var needed = Context.environment["RAFTD_TARGETS"]?.split(separator: " ").map(String.init) {
    var kept: Set<String> = []
    while let name = needed.popLast() {
        guard kept.insert(name).inserted, let target = package.targets.first(where: { $0.name == name }) else {
            continue
        }
        for case .byNameItem(let dependency, _) in target.dependencies { needed.append(dependency) }
    }
    package.targets.removeAll { !kept.contains($0.name) }
    package.products.removeAll { !kept.contains($0.name) }
}
