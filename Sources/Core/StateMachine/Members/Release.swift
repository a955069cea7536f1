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

    /// The oldest release that may be a member beside this one.
    public static let oldestPeer = Release(0, 12)

    public var description: String { "\(major).\(minor).\(patch)" }

    public static func < (left: Release, right: Release) -> Bool {
        (left.major, left.minor, left.patch) < (right.major, right.minor, right.patch)
    }
}

extension DiskFormat {
    /// The oldest release that a member may run in this format.
    public var requiredRelease: Release { self < .v11 ? .oldestPeer : Release(0, 13) }
}

extension MemberAttributes {
    /// True if the member has announced this release or a later one.
    public func isAtLeast(_ release: Release) -> Bool { self.release.map { $0 >= release } ?? false }
}
