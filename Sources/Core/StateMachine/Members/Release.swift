public import Raft

/// A released version of raftd, as members announce it: `MAJOR.MINOR.PATCH`, where what is left out is 0.
public struct Release: Sendable, Comparable, CustomStringConvertible {
    public let major: UInt32
    public let minor: UInt32
    public let patch: UInt32

    public init(_ major: UInt32, _ minor: UInt32, _ patch: UInt32 = 0) {
        self.major = major
        self.minor = minor
        self.patch = patch
    }

    /// The release that a text names; `nil` for anything else than one to three numbers with dots between them.
    public init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { UInt32($0) }
        guard (1...3).contains(parts.count), numbers.count == parts.count else { return nil }
        self.init(numbers[0], numbers.count > 1 ? numbers[1] : 0, numbers.count > 2 ? numbers[2] : 0)
    }

    /// The release of this program.
    public static let current = Release(Version.current) ?? Release(0, 0)

    /// The first whose nodes know heartbeats with a ``LeaderView``, and the replacement of a lost disk.
    public static let withPositions = Release(0, 2)

    /// The first whose nodes know times that may fall (``LeaderTime/mayFall``).
    public static let withFallingTimes = Release(0, 2)

    /// The first whose nodes know tokens (``TokenCommand``).
    public static let withTokens = Release(0, 3)

    /// The first whose nodes know leases.
    public static let withLeases = Release(0, 3)

    /// The first whose nodes know ``Operation/upgrade(to:)``.
    public static let withUpgrades = Release(0, 4)

    /// The first whose nodes know heartbeats with ``LeaderView/obstacle``.
    public static let withObstacles = Release(0, 4)

    /// The first whose nodes know ``BackupCommand``.
    public static let withBackups: Release = Release(0, 5)

    /// The first whose nodes know disk format 8.
    public static let withFormat8: Release = Release(0, 6)

    /// The first whose nodes know disk format 9.
    public static let withFormat9: Release = Release(0, 7)

    /// The first whose nodes know pings, announce commits at once, and queue the pieces of a snapshot.
    public static let withPings: Release = Release(0, 7)

    /// The first whose nodes know link checks, and report their links in the response to a ping.
    public static let withLinkChecks = Release(0, 8)

    /// The first whose nodes know a leave with a member's number, and the withdrawal of an operator's request.
    public static let withWithdrawals = Release(0, 11)

    /// The first whose nodes honor a token with more than ``AccessRules/maximumStoredScopes`` scopes.
    public static let withPackedRules = Release(0, 11)

    public var description: String { "\(major).\(minor).\(patch)" }

    /// The text of a node whose directory an earlier program could still use: without the patch number. All releases read it as the same one.
    public var provisionalText: String { "\(major).\(minor)" }

    /// True for a text with a patch number.
    static func isFinal(_ version: String) -> Bool { version.utf8.count { $0 == UInt8(ascii: ".") } == 2 }

    public static func < (left: Release, right: Release) -> Bool {
        (left.major, left.minor, left.patch) < (right.major, right.minor, right.patch)
    }
}

extension FormatFile.LogContents {
    /// The first release that reads a log of this format.
    public var firstRelease: Release {
        switch self {
        case .first: Release(0, 1)
        case .fallingTimes: .withFallingTimes
        case .tokens: .withTokens
        case .upgrades: .withUpgrades
        case .backups: .withBackups
        case .format8: .withFormat8
        case .format9: .withFormat9
        }
    }
}

extension MemberAttributes {
    /// Tells whether the member runs this release or a later one, and so understands its messages and commands.
    public func isAtLeast(_ release: Release) -> Bool { self.release.map { $0 >= release } ?? false }

    /// Tells whether the member runs a program of this release, whatever its patch number.
    public func isOf(_ release: Release) -> Bool {
        self.release.map { ($0.major, $0.minor) == (release.major, release.minor) } ?? false
    }

    /// Tells whether, beside that, the member's `FORMAT` refuses programs that would misread what came with the release.
    func keeps(_ release: Release) -> Bool { isFinal && isAtLeast(release) }
}
