// swift-tools-version: 6.2
import PackageDescription

// One section for each layer, from the bottom up. Tests/Unit/HouseTests/Layer.swift states what each may import.

let package = Package(
    name: "raftd",
    products: [
        .executable(name: "raftd", targets: ["raftd"]),
        .executable(name: "raftctl", targets: ["raftctl"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    ]
)

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")

/// `Replica` re-exports these, and SwiftPM rebuilds a target only when a direct dependency changes.
let replicaParts: [Target.Dependency] = ["Chunks", "Compaction", "Links", "Members", "ReplicaTypes", "Diagnostics"]

/// A function, because Swift 6.2 cannot type-check a list of targets that contains many `+` operators.
func replica(and others: [Target.Dependency]) -> [Target.Dependency] { ["Replica"] + replicaParts + others }

// MARK: Core: consensus, the replicated state and their policies

package.addLayer(
    in: "Sources/Core", isPure: true,
    .target(name: "Invariants", swiftSettings: .common),
    .target(name: "CCRC32C"),
    .module("Bytes", ["CCRC32C"]),
    .module("Raft", ["Bytes"], path: "Sources/Raft"),
    .module("Etcd", ["Bytes"]),
    .module("StateMachine", ["Bytes", "Raft", "Etcd"]),
    .module("ReplicaTypes", ["Bytes", "Raft", "Etcd", "StateMachine"]),
    .module("Diagnostics", ["Bytes", "Raft", "StateMachine"]),
    .module("Chunks", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics"]),
    .module("Compaction", ["Raft", "StateMachine"]),
    .module("Links", ["Bytes", "Raft", "StateMachine"]),
    .module("Members", ["Bytes", "Raft", "Diagnostics"]),
    .module("Replica", replicaParts + ["Bytes", "Raft", "Etcd", "StateMachine"])
)

// MARK: Protocols: the client APIs, without sockets

package.addLayer(
    in: "Sources/Protocols", isPure: true,
    .module("HTTP", ["Bytes"]),
    .target(name: "Page", exclude: ["html", "scripts", "styles"]),
    .module("API", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "Page", "Etcd"]),
    .module("MCP", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API"]),
    .module("EtcdAPI", ["Bytes", "Raft", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API", "Etcd"])
)

// MARK: I/O: the event loop, sockets, files and the C libraries

package.addLayer(
    in: "Sources/IO", isPure: false,
    .systemLibrary(name: "CLibUV", path: "Sources/CLibUV", pkgConfig: "libuv", providers: [.apt(["libuv1-dev"])]),
    .systemLibrary(name: "CLibSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CNGHTTP2", pkgConfig: "libnghttp2", providers: [.apt(["libnghttp2-dev"])]),
    .target(name: "CArguments"),
    .target(name: "CWriteback"),
    .module("Console", ["Bytes", "CArguments"]),
    .module("TLS", ["CLibSSL"]),
    .module("HTTP2", ["Bytes", "CNGHTTP2"]),
    .module("Reactor", ["Bytes", "CLibUV", "TLS"]),
    .module("Transport", ["Bytes", "HTTP", "HTTP2", "Reactor", "TLS"]),
    .module("Storage", ["Raft", "StateMachine", "CWriteback"]),
    .module(
        "Startup",
        replica(and: [
            "Bytes", "Raft", "StateMachine", "HTTP", "Reactor", "Storage", "Console", "TLS", "Etcd", argumentParser,
            logging,
        ]))
)

// MARK: Formats: backups, exports and etcd's files, for raftctl

package.addLayer(
    in: "Sources/Formats", isPure: true,
    .module("Replay", ["Bytes", "Raft", "Etcd", "StateMachine"]),
    .module("Backups", ["Bytes", "Raft", "StateMachine", "Replay", "TLS"]),
    .module("Export", ["Bytes", "Raft", "HTTP", "StateMachine", "Replay", "TLS"]),
    .module("EtcdImport", ["Bytes", "StateMachine"])
)

// MARK: Programs: the daemon and the admin tool

package.addLayer(
    in: "Sources/Programs", isPure: false,
    .module(
        "Node",
        replica(and: [
            "Bytes", "Raft", "StateMachine", "HTTP", "API", "MCP", "Reactor", "Transport", "Storage", "Console",
            "TLS", "Etcd", "EtcdAPI", "HTTP2", "Startup", logging,
        ]), path: "Sources/Node"),
    .program("raftd", ["Node"]),
    .module("Load", ["Bytes", "HTTP", "Reactor", "Transport"]),
    .program(
        "raftctl",
        [
            "Load", "Replay", "Backups", "Export", "EtcdImport", "Bytes", "HTTP", "Reactor", "Transport", "TLS",
            "Raft", "StateMachine", "Storage", "Startup", "Console", "Etcd", argumentParser,
        ])
)

// MARK: Simulator: the same Replica under a virtual clock, network and disk. It is not shipped

package.addLayer(
    in: "Tests/Simulator", isPure: true,
    .module("History", ["Bytes"]),
    .module("Simulation", replica(and: ["Bytes", "Raft", "StateMachine", "History", "Etcd", "HTTP", "API", "EtcdAPI"]))
)
package.targets.append(.program("raftsim", ["Simulation", "Console"], path: "Tests/Simulator/raftsim"))

// MARK: Tests

package.targets += [
    .support("Tiers", []),
    .tests("BytesTests", ["Bytes"]),
    .tests("HistoryTests", ["History", "Bytes"], exclude: ["Histories"]),
    .tests("RaftTests", ["Raft", "Bytes"], exclude: ["Scripts"]),
    .tests("StateMachineTests", ["StateMachine", "Raft", "Bytes"]),
    .tests("ChunksTests", ["Chunks", "ReplicaTypes", "Diagnostics", "StateMachine", "Raft", "Bytes"]),
    .tests("ReplicaTests", replica(and: ["Simulation", "API", "StateMachine", "Raft", "Bytes"])),
    .tests("SimulationTests", replica(and: ["Simulation", "History", "StateMachine", "Raft", "Bytes"])),
    .tests("MCPTests", replica(and: ["MCP", "API", "HTTP", "StateMachine", "Raft", "Bytes", "Requests"])),
    .tests("EtcdTests", replica(and: ["EtcdAPI", "Etcd", "HTTP2", "HTTP", "API", "StateMachine", "Raft", "Bytes"])),
    .tests("HTTPTests", ["HTTP", "Bytes"]),
    // HTTP requests and error responses.
    .support("Requests", ["API", "HTTP", "StateMachine", "Raft", "Bytes"]),
    .tests(
        "APITests",
        replica(and: ["API", "Export", "Replay", "Etcd", "HTTP", "StateMachine", "Raft", "Bytes", "Requests"])),
    .tests("ConsoleTests", ["Console"]),
    .tests("TLSTests", ["TLS", "CLibSSL", "Bytes"]),
    .tests("ReactorTests", ["Reactor", "Bytes"]),
    .tests("TransportTests", ["Transport", "HTTP", "Reactor", "TLS", "Bytes"]),
    // Temporary folders and parsed command lines.
    .support("Fixtures", ["Startup", "Raft"]),
    .tests("StartupTests", replica(and: ["Startup", "Fixtures", "StateMachine", "Storage", "Raft", "HTTP", "Bytes"])),
    .tests(
        "NodeTests",
        replica(and: [
            "Node", "Transport", "Reactor", "Storage", "StateMachine", "Raft", "HTTP", "API", "Bytes", "MCP",
            "Etcd", "EtcdAPI", "TLS", "Requests", "Fixtures",
        ])),
    .tests("RaftctlTests", ["raftctl", "Replay", "Transport", "TLS", "HTTP", "Reactor", "Bytes"]),
    .tests("BackupsTests", ["Backups", "Replay", "Export", "StateMachine", "Etcd", "Raft", "Bytes", "TLS"]),
    .tests("EtcdImportTests", ["EtcdImport", "StateMachine", "Etcd", "Raft", "Bytes"]),
    .tests("HouseTests", []),

    // Properties that must hold for any input, the fuzzer, and the replay of its corpus.
    .module(
        "Fuzzing",
        replica(and: [
            "Bytes", "Raft", "StateMachine", "HTTP", "API", "MCP", "Simulation", "TLS", "Etcd", "HTTP2", "EtcdImport",
        ]), path: "Tests/Fuzz/Targets"),
    .program("raftfuzz", ["Fuzzing", "Console"], path: "Tests/Fuzz/Program"),
    .tests("FuzzTests", ["Fuzzing"], path: "Tests/Fuzz/Replay"),
]

// MARK: Kinds of targets

extension Package {
    /// - Parameters:
    ///   - folder: contains each target that has no path of its own.
    ///   - isPure: true for a layer without I/O. Its unsafe code must be marked.
    func addLayer(in folder: String, isPure: Bool, _ layer: Target...) {
        for target in layer {
            target.path = target.path ?? "\(folder)/\(target.name)"
            if isPure { target.swiftSettings?.append(.strictMemorySafety()) }
        }
        targets += layer
    }
}

extension [SwiftSetting] {
    static var common: Self {
        ["ExistentialAny", "InternalImportsByDefault", "MemberImportVisibility"].map { .enableUpcomingFeature($0) }
    }

    /// Also imports `Invariants` into every file, so that a failed precondition keeps its message in a release build.
    static var checked: Self { common + [.unsafeFlags(["-Xfrontend", "-import-module", "-Xfrontend", "Invariants"])] }
}

extension Target {
    static func module(_ name: String, _ dependencies: [Dependency], path: String? = nil) -> Target {
        .target(name: name, dependencies: dependencies + ["Invariants"], path: path, swiftSettings: .checked)
    }

    static func program(_ name: String, _ dependencies: [Dependency], path: String? = nil) -> Target {
        .executableTarget(name: name, dependencies: dependencies + ["Invariants"], path: path, swiftSettings: .checked)
    }

    /// Code that tests share. It is a library, because Swift Build lets no target depend on a test target.
    static func support(_ name: String, _ dependencies: [Dependency]) -> Target {
        .target(name: name, dependencies: dependencies, path: "Tests/Unit/Support/\(name)", swiftSettings: .common)
    }

    static func tests(_ name: String, _ dependencies: [Dependency], path: String? = nil, exclude: [String] = [])
        -> Target
    {
        .testTarget(
            name: name, dependencies: dependencies + ["Tiers"], path: path ?? "Tests/Unit/\(name)", exclude: exclude, swiftSettings: .common)
    }
}

// MARK: Build-time tuning

// docs/internals/build.md has the reason for each unsafe flag and environment variable.

/// An internal option of the compiler, which an untested release may reject.
#if compiler(>=6.4)
let inliningLimit: [String] = []
#else
let inliningLimit: [String] = ["-Xllvm", "-cmo-function-size-limit=100"]
#endif

/// The targets off the request path. `scripts/build` passes -Onone for these and for the dependencies.
let cold: Set<String> = ["Diagnostics", "Startup", "Backups", "raftctl", "Fuzzing", "raftfuzz"]

for target in package.targets {
    // A module that is emitted separately has no cross-module optimization, and is type-checked twice.
    var flags = ["-no-emit-module-separately-wmo"]
    if !target.isTest, target.path?.hasPrefix("Tests/Unit/Support/") != true {
        flags += ["-enforce-exclusivity=unchecked", "-cross-module-optimization"] + inliningLimit
        if !cold.contains(target.name) { flags += ["-Xfrontend", "-O"] }
    }
    target.swiftSettings?.append(.unsafeFlags(flags, .when(configuration: .release)))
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
