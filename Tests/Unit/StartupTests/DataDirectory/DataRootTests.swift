import Diagnostics
import Foundation
import Raft
import StateMachine
import Storage
import Testing

@testable import Fixtures
@testable import Startup

/// The default `--data-dir`, with stand-ins for `/tmp` and the home directory.
@Suite struct DataRootTests {
    private let folder: TemporaryFolder
    private let name = "cluster-n1"
    private let files = FileManager.default

    init() throws {
        folder = try TemporaryFolder()
        try PrivateFolder.make(folder.at("home"))
    }

    private var old: String { folder.at("tmp/\(name)") }
    private var new: String { folder.at("home/.local/state/raftd/\(name)") }

    private func root(_ path: String = "tmp", home: String? = "home") -> DataRoot {
        DataRoot(folder.at(path), home: home.map(folder.at), defaultPath: folder.at("tmp"))
    }

    private func settle(_ root: DataRoot? = nil) throws -> String {
        try (root ?? self.root()).settle(name, lockWaitMilliseconds: 0) { _ in }
    }

    /// The lines that a start logs.
    private func log() throws -> [String] {
        var lines: [String] = []
        _ = try root().settle(name, lockWaitMilliseconds: 0) { lines.append($0.message) }
        return lines
    }

    private func rejection(_ root: DataRoot? = nil) -> String {
        #expect(throws: StartFailure.self) { try settle(root) }?.message ?? ""
    }

    /// - Returns: its `FORMAT`, which differs each time.
    @discardableResult
    private func store(at path: String) throws -> Data? {
        try SuccessorCluster(of: "n1", at: "h:1", continuing: StateMachine(), after: .zero).write(into: path)
        return format(at: path)
    }

    private func format(at path: String) -> Data? { files.contents(atPath: "\(path)/FORMAT") }

    @Test(arguments: ["tmp", "tmp/", "/./tmp//"]) func theDefaultPathLeadsToTheHome(path: String) throws {
        #expect(try settle(root(path)) == new)
        let stored = try store(at: new)
        #expect(root(path).link(name, to: new) == nil && format(at: old) == stored)
        #expect(try settle() == new && root().entries.map(\.path) == [new])
        #expect(try settle(root("other")) == folder.at("other/\(name)"))
    }

    @Test func oldDataMovesWithItsLeftoversUnlessItIsInUse() throws {
        let names = [name, "\(name).before-recovery-1", "\(name).recovering"]
        let stored = try names.map { try store(at: folder.at("tmp/\($0)")) }
        try store(at: folder.at("tmp/cluster-n10"))
        #expect(try root().find(name) == old && !files.fileExists(atPath: folder.at("home/.local")))
        let lock = try DirectoryLock(directory: old, root: OpenFile(old, fullPath: old, flags: O_RDONLY))
        #expect(rejection().contains("is in use"))
        _ = consume lock
        #expect(try log().count { $0.hasPrefix("moving ") } == 3 && settle() == new && log().isEmpty)
        #expect(names.map { format(at: folder.at("home/.local/state/raftd/\($0)")) } == stored)
        #expect(try PrivateFolder.names(in: folder.at("tmp")) == ["cluster-n10"])
    }

    @Test(arguments: ["", "moved-"]) func otherDataInBothPlacesIsRejected(prefix: String) throws {
        let other = folder.at("home/.local/state/raftd/\(prefix)\(name)")
        let stored = [try store(at: old), try store(at: other)]
        #expect(rejection().contains("both have data"))
        #expect([format(at: old), format(at: other)] == stored)
    }

    @Test func aPartialCopyWithoutItsOriginalIsRejected() throws {
        try store(at: folder.at("home/.local/state/raftd/moving-\(name)"))
        #expect(rejection().contains("incomplete copy"))
    }

    @Test(arguments: ["tmp", "tmp/cluster-n1"]) func theUsersOwnLinkIsUsedInPlace(link: String) throws {
        let stored = try store(at: folder.at(link == "tmp" ? "disk/\(name)" : "disk"))
        try PrivateFolder.makeAll(PrivateFolder.parent(of: folder.at(link)))
        try files.createSymbolicLink(atPath: folder.at(link), withDestinationPath: folder.at("disk"))
        let path = try settle(root(home: nil))
        #expect(root().link(name, to: path) == nil && format(at: path) == stored && format(at: old) == stored)
    }

    @Test func aLinkToAMissingVolumeIsRejected() throws {
        try PrivateFolder.make(folder.at("tmp"))
        try files.createSymbolicLink(atPath: old, withDestinationPath: folder.at("disk"))
        #expect(rejection().contains("link to a missing directory"))
    }

    @Test(arguments: ["", ".recovering"]) func dataInAnotherHomeIsNotHidden(suffix: String) throws {
        try PrivateFolder.make(folder.at("second"))
        let other = try settle(root(home: "second"))
        try store(at: other + suffix)
        #expect(root(home: "second").link(name, to: other) == nil)
        #expect(rejection().contains(other) && rejection().contains(new))
        #expect(rejection(root(home: nil)).contains(other))
        #expect(throws: StartFailure.self) { try root().find(name) }
        let stored = try store(at: new)
        #expect(try log().count { $0.contains(other) } == 1 && settle() == new)
        #expect(root().link(name, to: new) == nil && format(at: old) == stored)
    }

    @Test(arguments: ["home", "second"]) func aDanglingLinkIsLogged(home: String) throws {
        try PrivateFolder.make(folder.at("second"))
        let lost = try settle(root(home: home))
        #expect(root(home: home).link(name, to: lost) == nil)
        #expect(try log().count { $0.contains("\(lost), which no longer exists") } == 1 && settle() == new)
    }

    @Test func aMoveThatTheLastReleaseBeganIsFinished() throws {
        let stored = try store(at: folder.at("home/.local/state/raftd/moved-\(name)"))
        try store(at: folder.at("tmp/moved-\(name)"))
        #expect(try settle() == new && format(at: new) == stored && PrivateFolder.names(in: folder.at("tmp")).isEmpty)
    }

    @Test func aLinkThatCannotBeMadeStopsNothing() throws {
        try folder.write("", to: "tmp")
        #expect(try settle() == new && root().link(name, to: new) != nil)
    }

    @Test(arguments: [nil, "absent"]) func withoutAHomeTheFlagIsNamed(home: String?) {
        #expect(rejection(root(home: home)).contains("--data-dir"))
    }

    @Test(.enabled(if: geteuid() == 0, "only root can give files away")) func rootUsesNothingOfAnotherUser() throws {
        func giveAway(_ path: String) throws { try files.setAttributes([.ownerAccountID: 65534], ofItemAtPath: path) }
        try store(at: old)
        try giveAway(folder.at("tmp"))
        #expect(rejection().contains("in a folder of another user"))
        for path in [old] + (try PrivateFolder.names(in: old)).map({ "\(old)/\($0)" }) { try giveAway(path) }
        #expect(try settle() == new && format(at: new) == nil && root().link(name, to: new) != nil)
        try giveAway(folder.at("home"))
        #expect(rejection().contains("belongs to user 65534"))
    }
}
