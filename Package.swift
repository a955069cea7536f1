// swift-tools-version: 6.2
import PackageDescription

let features: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// docs/internals/build.md gives the measured gain of both flags. Debug builds keep the checks of exclusive access.
let optimized: [SwiftSetting] =
    features + [
        .unsafeFlags(["-enforce-exclusivity=unchecked", "-cross-module-optimization"], .when(configuration: .release))
    ]

/// The settings of the targets without I/O, whose unsafe code must be marked.
let pure: [SwiftSetting] = optimized + [.strictMemorySafety()]

/// The settings of the targets in which simulations spend their time. The trait keeps their assertions. `StateMachine`
/// is not among them, since optimizing it would add a quarter to the test build.
let simulated: [SwiftSetting] =
    pure + [.unsafeFlags(["-Osize", "-assert-config", "Debug"], .when(traits: ["FastSimulation"]))]

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")

let package = Package(
    name: "raftd",
    products: [
        .executable(name: "raftd", targets: ["raftd"]),
        .executable(name: "raftctl", targets: ["raftctl"]),
    ],
    traits: [
        .trait(name: "FastSimulation", description: "Optimizes the core in a debug build, for the slow tests.")
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    ],
    targets: [
        // MARK: Core: consensus, the replicated state and their policies

        .systemLibrary(
            name: "CISAL", path: "Sources/Core/CISAL", pkgConfig: "libisal", providers: [.apt(["libisal-dev"])]),
        // Without `pkgConfig`: SwiftPM would warn about the -D flag in libutf8proc.pc.
        .systemLibrary(name: "CUTF8Proc", path: "Sources/Core/CUTF8Proc"),
        .target(
            name: "Bytes", dependencies: ["CISAL", "CUTF8Proc", deque], path: "Sources/Core/Bytes",
            swiftSettings: simulated),
        .target(name: "Raft", dependencies: ["Bytes"], swiftSettings: simulated),
        .target(
            name: "DataFiles", dependencies: ["Bytes", "Raft"], path: "Sources/Core/DataFiles", swiftSettings: pure),
        .target(
            name: "PeerProtocol", dependencies: ["Bytes", "Raft", "DataFiles"], path: "Sources/Core/PeerProtocol",
            swiftSettings: simulated),
        .target(
            name: "Formation", dependencies: ["Bytes", "Raft", "PeerProtocol"], path: "Sources/Core/Formation",
            swiftSettings: simulated),
        .target(name: "Etcd", dependencies: ["Bytes"], path: "Sources/Core/Etcd", swiftSettings: pure),
        .target(
            name: "StateMachine", dependencies: ["Bytes", "Raft", "DataFiles", "Etcd"],
            path: "Sources/Core/StateMachine",
            swiftSettings: pure),
        .target(
            name: "ReplicaTypes", dependencies: ["Raft", "DataFiles", "Etcd", "StateMachine"],
            path: "Sources/Core/ReplicaTypes",
            swiftSettings: pure),
        .target(
            name: "Diagnostics", dependencies: ["Bytes", "Raft", "DataFiles", "StateMachine"],
            path: "Sources/Core/Diagnostics",
            swiftSettings: simulated),
        .target(
            name: "Chunks",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "StateMachine", "ReplicaTypes", "Diagnostics",
            ],
            path: "Sources/Core/Chunks", swiftSettings: pure),
        .target(
            name: "Compaction", dependencies: ["Bytes", "Raft", "StateMachine"], path: "Sources/Core/Compaction",
            swiftSettings: pure),
        .target(
            name: "Links", dependencies: ["Bytes", "Raft", "PeerProtocol", "StateMachine"], path: "Sources/Core/Links",
            swiftSettings: simulated),
        .target(
            name: "Members",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "StateMachine", "Diagnostics", "Links",
            ],
            path: "Sources/Core/Members",
            swiftSettings: pure),
        .target(
            name: "Replica",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Etcd", "StateMachine", "ReplicaTypes",
                "Diagnostics", "Chunks", "Compaction", "Links", "Members", heap,
            ], path: "Sources/Core/Replica",
            swiftSettings: simulated),

        // MARK: Protocols: the client APIs, without sockets

        .target(name: "HTTP", dependencies: ["Bytes"], path: "Sources/Protocols/HTTP", swiftSettings: pure),
        .target(name: "Page", path: "Sources/Protocols/Page", exclude: ["html", "scripts", "styles"]),
        .target(
            name: "API",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Etcd", "StateMachine", "ReplicaTypes", "Diagnostics",
                "HTTP", "Page",
            ],
            path: "Sources/Protocols/API", swiftSettings: pure),
        .target(
            name: "MCP", dependencies: ["Bytes", "Raft", "DataFiles", "StateMachine", "ReplicaTypes", "HTTP", "API"],
            path: "Sources/Protocols/MCP", swiftSettings: pure),
        .target(
            name: "EtcdAPI",
            dependencies: [
                "Bytes", "Raft", "PeerProtocol", "Etcd", "StateMachine", "ReplicaTypes", "Diagnostics", "HTTP", "API",
            ],
            path: "Sources/Protocols/EtcdAPI", swiftSettings: pure),

        // MARK: I/O: the event loop, sockets, files and the C libraries

        .systemLibrary(name: "CLibUV", pkgConfig: "libuv", providers: [.apt(["libuv1-dev"])]),
        .systemLibrary(
            name: "CLibSSL", path: "Sources/IO/CLibSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(
            name: "CNGHTTP2", path: "Sources/IO/CNGHTTP2", pkgConfig: "libnghttp2",
            providers: [.apt(["libnghttp2-dev"])]),
        .target(name: "CLinux", path: "Sources/IO/CLinux"),
        .target(
            name: "Console", dependencies: ["Bytes", "CLinux"], path: "Sources/IO/Console", swiftSettings: optimized),
        .target(name: "TLS", dependencies: ["Bytes", "CLibSSL"], path: "Sources/IO/TLS", swiftSettings: optimized),
        .target(
            name: "HTTP2", dependencies: ["Bytes", "CNGHTTP2"], path: "Sources/IO/HTTP2", swiftSettings: optimized),
        .target(
            name: "Reactor", dependencies: ["Bytes", "CLibUV", "CLinux", "TLS"], path: "Sources/IO/Reactor",
            swiftSettings: optimized),
        .target(
            name: "Transport", dependencies: ["Bytes", "HTTP", "TLS", "HTTP2", "Reactor"], path: "Sources/IO/Transport",
            swiftSettings: optimized),
        .target(
            name: "Storage", dependencies: ["Bytes", "Raft", "DataFiles", "StateMachine", "CLinux"],
            path: "Sources/IO/Storage",
            swiftSettings: optimized),
        .target(
            name: "Startup",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Etcd", "StateMachine", "Diagnostics",
                "Chunks", "Links", "Members", "Replica", "HTTP", "Console", "TLS", "Reactor", "Storage", argumentParser,
                logging,
            ], path: "Sources/IO/Startup", swiftSettings: optimized),

        // MARK: Formats: backups, exports and etcd's files, for raftctl

        .target(
            name: "Replay", dependencies: ["Bytes", "Raft", "DataFiles", "Etcd", "StateMachine"],
            path: "Sources/Formats/Replay",
            swiftSettings: pure),
        .target(
            name: "Backups", dependencies: ["Bytes", "Raft", "DataFiles", "StateMachine", "TLS", "Replay"],
            path: "Sources/Formats/Backups", swiftSettings: pure),
        .target(
            name: "Export", dependencies: ["Bytes", "Raft", "StateMachine", "HTTP", "TLS", "Replay"],
            path: "Sources/Formats/Export", swiftSettings: pure),
        .target(
            name: "EtcdImport", dependencies: ["Bytes", "StateMachine"], path: "Sources/Formats/EtcdImport",
            swiftSettings: pure),

        // MARK: Programs: the daemon and the admin tool

        .target(
            name: "Node",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Etcd", "StateMachine", "ReplicaTypes",
                "Diagnostics", "Chunks", "Compaction", "Links", "Members", "Replica", "HTTP", "API", "MCP", "EtcdAPI",
                "Console", "TLS", "HTTP2", "Reactor", "Transport", "Storage", "Startup", logging,
            ], swiftSettings: optimized),
        .executableTarget(
            name: "raftd", dependencies: ["Node"], path: "Sources/Programs/raftd", swiftSettings: optimized),
        .target(
            name: "Load", dependencies: ["Bytes", "HTTP", "Reactor", "Transport"], path: "Sources/Programs/Load",
            swiftSettings: optimized),
        .executableTarget(
            name: "raftctl",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Etcd", "StateMachine", "HTTP", "Console", "TLS",
                "Reactor", "Transport", "Storage", "Startup", "Replay", "Backups", "Export", "EtcdImport", "Load",
                argumentParser,
            ], path: "Sources/Programs/raftctl", swiftSettings: optimized),

        // MARK: The simulator and the fuzzer, which are not shipped

        .target(name: "History", dependencies: ["Bytes"], path: "Tests/Simulator/History", swiftSettings: simulated),
        .target(
            name: "Simulation",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Etcd", "StateMachine", "ReplicaTypes",
                "Diagnostics", "Chunks", "Compaction", "Links", "Members", "Replica", "HTTP", "API", "MCP", "EtcdAPI",
                "History",
            ],
            path: "Tests/Simulator/Simulation", swiftSettings: simulated),
        .executableTarget(
            name: "raftsim", dependencies: ["Console", "Simulation"], path: "Tests/Simulator/raftsim",
            swiftSettings: optimized),
        .target(
            name: "Fuzzing",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Etcd", "StateMachine", "ReplicaTypes", "Replica", "HTTP",
                "API", "MCP", "TLS", "HTTP2", "EtcdImport", "Simulation",
            ], path: "Tests/Fuzz/Targets", swiftSettings: optimized),
        .executableTarget(
            name: "raftfuzz", dependencies: ["Console", "Fuzzing"], path: "Tests/Fuzz/Program", swiftSettings: optimized
        ),

        // MARK: Code that tests share: libraries, because Swift Build lets no target depend on a test target

        .target(name: "Tiers", dependencies: [], path: "Tests/Unit/Support/Tiers", swiftSettings: features),
        .target(
            name: "Requests", dependencies: ["Bytes", "Raft", "StateMachine", "HTTP", "API"],
            path: "Tests/Unit/Support/Requests", swiftSettings: features),
        .target(
            name: "Fixtures", dependencies: ["Raft", "Startup", logging], path: "Tests/Unit/Support/Fixtures",
            swiftSettings: features),

        // MARK: Tests

        .testTarget(
            name: "BytesTests", dependencies: ["Bytes", "Tiers"], path: "Tests/Unit/BytesTests", swiftSettings: features
        ),
        .testTarget(
            name: "HistoryTests", dependencies: ["Bytes", "History", "Tiers"], path: "Tests/Unit/HistoryTests",
            exclude: ["Histories"], swiftSettings: features),
        .testTarget(
            name: "RaftTests", dependencies: ["Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Tiers"],
            path: "Tests/Unit/RaftTests",
            exclude: ["Scripts"], swiftSettings: features),
        .testTarget(
            name: "StateMachineTests", dependencies: ["Bytes", "Raft", "DataFiles", "Etcd", "StateMachine", "Tiers"],
            path: "Tests/Unit/StateMachineTests", swiftSettings: features),
        .testTarget(
            name: "ChunksTests",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "StateMachine", "ReplicaTypes", "Diagnostics", "Chunks",
                "Tiers",
            ],
            path: "Tests/Unit/ChunksTests", swiftSettings: features),
        .testTarget(
            name: "ReplicaTests",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Formation", "Etcd", "StateMachine", "ReplicaTypes",
                "Diagnostics", "Chunks", "Compaction", "Links", "Members", "Replica", "API", "Simulation", "Tiers",
            ], path: "Tests/Unit/ReplicaTests", swiftSettings: features),
        .testTarget(
            name: "SimulationTests",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "StateMachine", "ReplicaTypes", "Replica", "Simulation",
                "Tiers",
            ],
            path: "Tests/Unit/SimulationTests", swiftSettings: features),
        .testTarget(
            name: "MCPTests",
            dependencies: [
                "Bytes", "Raft", "StateMachine", "ReplicaTypes", "Replica", "HTTP", "API", "MCP", "Requests",
            ],
            path: "Tests/Unit/MCPTests", swiftSettings: features),
        .testTarget(
            name: "EtcdTests",
            dependencies: [
                "Bytes", "Raft", "PeerProtocol", "Etcd", "StateMachine", "ReplicaTypes", "Diagnostics", "Replica",
                "HTTP", "API", "EtcdAPI", "HTTP2", "Tiers",
            ], path: "Tests/Unit/EtcdTests", swiftSettings: features),
        .testTarget(
            name: "HTTPTests", dependencies: ["Bytes", "HTTP", "Tiers"], path: "Tests/Unit/HTTPTests",
            swiftSettings: features),
        .testTarget(
            name: "APITests",
            dependencies: [
                "Bytes", "Raft", "PeerProtocol", "StateMachine", "ReplicaTypes", "Diagnostics", "Replica", "HTTP",
                "API", "Replay", "Export", "Tiers", "Requests",
            ], path: "Tests/Unit/APITests", swiftSettings: features),
        .testTarget(
            name: "ConsoleTests", dependencies: ["Console"], path: "Tests/Unit/ConsoleTests", swiftSettings: features),
        .testTarget(
            name: "TLSTests", dependencies: ["Bytes", "CLibSSL", "TLS", "Tiers"], path: "Tests/Unit/TLSTests",
            swiftSettings: features),
        .testTarget(
            name: "ReactorTests", dependencies: ["Bytes", "Reactor", "Tiers"], path: "Tests/Unit/ReactorTests",
            swiftSettings: features),
        .testTarget(
            name: "TransportTests", dependencies: ["Bytes", "HTTP", "TLS", "Reactor", "Transport", "Tiers"],
            path: "Tests/Unit/TransportTests", swiftSettings: features),
        .testTarget(
            name: "StartupTests",
            dependencies: [
                "Raft", "DataFiles", "PeerProtocol", "Formation", "StateMachine", "Diagnostics", "Members", "Replica",
                "HTTP", "TLS", "Reactor", "Storage", "Startup", "Tiers", "Fixtures",
            ], path: "Tests/Unit/StartupTests", swiftSettings: features),
        .testTarget(
            name: "NodeTests",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "PeerProtocol", "Etcd", "StateMachine", "ReplicaTypes", "Diagnostics",
                "Members", "Replica", "HTTP", "API", "MCP", "EtcdAPI", "TLS", "Reactor", "Transport", "Storage",
                "Startup", "Node", "Tiers", "Requests", "Fixtures",
            ], path: "Tests/Unit/NodeTests", swiftSettings: features),
        .testTarget(
            name: "RaftctlTests", dependencies: ["Bytes", "HTTP", "TLS", "Reactor", "Transport", "raftctl", "Tiers"],
            path: "Tests/Unit/RaftctlTests", swiftSettings: features),
        .testTarget(
            name: "BackupsTests",
            dependencies: [
                "Bytes", "Raft", "DataFiles", "StateMachine", "TLS", "Replay", "Backups", "Export", "Tiers",
            ],
            path: "Tests/Unit/BackupsTests", swiftSettings: features),
        .testTarget(
            name: "EtcdImportTests", dependencies: ["Bytes", "Raft", "Etcd", "StateMachine", "EtcdImport", "Tiers"],
            path: "Tests/Unit/EtcdImportTests", swiftSettings: features),
        .testTarget(name: "HouseTests", dependencies: [], path: "Tests/Unit/HouseTests", swiftSettings: features),
        .testTarget(name: "FuzzTests", dependencies: ["Fuzzing"], path: "Tests/Fuzz/Replay", swiftSettings: features),
    ]
)

/// Removes all targets except these and their dependencies, which are listed before them.
@MainActor func keepOnly(_ names: [String]) {
    var kept = Set(names)
    for target in package.targets.reversed() where kept.contains(target.name) {
        for case .byNameItem(let name, _) in target.dependencies { kept.insert(name) }
    }
    package.targets.removeAll { !kept.contains($0.name) }
    package.products.removeAll { !kept.contains($0.name) }
}

// SwiftPM builds either one product or all targets. With this variable, scripts/build compiles its programs in parallel.
if let programs = Context.environment["RAFTD_PROGRAMS"] {
    keepOnly(programs.split(separator: " ").map(String.init))
}

// The simulator and the tests that use it take a quarter of the test build's time, and most of those tests are slow.
if Context.environment["RAFTD_TEST_TIER"] == "quick" {
    let omitted = [
        "History", "Simulation", "raftsim", "Fuzzing", "raftfuzz", "HistoryTests", "SimulationTests", "ReplicaTests",
        "FuzzTests",
    ]
    package.targets.removeAll { omitted.contains($0.name) }
}
