import DataFiles
import Foundation
import Raft
import Storage
import Testing

@testable import Fixtures
@testable import Startup

@Suite struct DataDirectoryTests {
    let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
    }

    private func standalone(nodeID: String = "n1") throws -> Options {
        try options("--http-port 0 --node-id \(nodeID) --session-db-path \(folder.at("db/deep"))")
    }

    private func member(_ place: String? = nil) throws -> Options {
        try options("--cluster-port 4 --metadata-only --node-id n1 --session-db-path \(place ?? folder.at("db"))")
    }

    /// Why opening is refused.
    private func refusal(_ options: Options) throws -> StartFailure {
        do {
            _ = try DataDirectory(for: options, lockWaitMilliseconds: 0)
        } catch {
            return error
        }
        throw StartFailure("the directory was opened", status: .success)
    }

    @Test func aFreshDirectoryIsANewInstance() throws {
        let directory = try DataDirectory(for: try standalone())
        #expect(directory.path == folder.at("db/deep/sessions"))
        #expect(directory.identity.nodeID == "n1")
        #expect(directory.identity.instance != .none)
        #expect(directory.format.clusterID == .none)
        // The test's own folder may be in /tmp.
        #expect(directory.warnings.filter { !$0.hasSuffix("a directory on persistent storage") } == [])
        #expect(try directory.image.names(in: "") == ["FORMAT", "LOCK", "contents", "data", "raft_log"])
        #expect(try folder.mode("db") == 0o700)
        #expect(try folder.mode("db/deep/sessions") == 0o700)
        #expect(try folder.mode("db/deep/sessions/raft_log") == 0o700)
        #expect(try folder.mode("db/deep/sessions/LOCK") == 0o600)
        #expect(try folder.mode("db/deep/sessions/FORMAT") == 0o600)
    }

    @Test func theInstanceStays() throws {
        let first = try DataDirectory(for: try standalone()).identity
        #expect(try DataDirectory(for: try standalone()).identity == first)
        try FileManager.default.removeItem(atPath: folder.at("db/deep/sessions"))
        #expect(try DataDirectory(for: try standalone()).identity.instance != first.instance)
    }

    @Test func aMemberHasADirectoryByItsID() throws {
        #expect(try member().directoryName == "cluster-n1")
        #expect(try member().dataRoot.find("cluster-n1") == folder.at("db/cluster-n1"))
        #expect(try member("/x//").dataRoot.find("cluster-n1") == "/x/cluster-n1")
        #expect(try member("/").dataRoot.find("cluster-n1") == "/cluster-n1")
        #expect(try member("x").dataRoot.find("cluster-n1") == "x/cluster-n1")
    }

    @Test func whoHoldsItIsNamed() throws {
        let holder = try DataDirectory(for: try standalone())
        let refusal = try refusal(try standalone())
        #expect(refusal.status == .failure)
        #expect(
            refusal.message
                == "\(holder.path) is in use by process \(getpid()): stop it, or share one node over HTTP: "
                + "start a single raftd --http-port PORT and point clients at http://HOST:PORT/mcp"
        )
        withExtendedLifetime(holder) {}
    }

    @Test func theLockIsWaitedFor() throws {
        let options = try standalone()
        var holder: DataDirectory? = try DataDirectory(for: options)
        let path = try #require(holder?.path)
        // The holder goes on another thread as soon as this one has found it, which shows by a second open LOCK.
        let lockPath = "\(path)/LOCK"
        let box = Box(holder)
        holder = nil
        let thread = Thread {
            while openDescriptors(of: lockPath) < 2 { sched_yield() }
            box.value = nil
        }
        thread.start()
        #expect(try DataDirectory(for: options, lockWaitMilliseconds: 60_000).path == path)
    }

    @Test func anotherNodesDirectoryIsRefused() throws {
        _ = try DataDirectory(for: try standalone())
        let refusal = try refusal(try standalone(nodeID: "n2"))
        #expect(refusal.status == .failure)
        #expect(
            refusal.message
                == "\(folder.at("db/deep/sessions")) belongs to node n1, not to n2: give --node-id n1, or another --data-dir"
        )
    }

    @Test func aLinkIsRefused() throws {
        try FileManager.default.createDirectory(atPath: folder.at("db"), withIntermediateDirectories: false)
        try FileManager.default.createSymbolicLink(atPath: folder.at("db/cluster-n1"), withDestinationPath: folder.path)
        #expect(
            try refusal(try member())
                == StartFailure(
                    "\(folder.at("db/cluster-n1")) is a symbolic link: remove it, or choose another --data-dir",
                    status: .failure))
    }

    @Test func aFileInItsPlaceIsRefused() throws {
        try FileManager.default.createDirectory(atPath: folder.at("db"), withIntermediateDirectories: false)
        try folder.write("", to: "db/cluster-n1")
        #expect(try refusal(try member()).message.contains("is not a directory: remove it"))
    }

    @Test func anotherUsersDirectoryIsRefused() throws {
        let path = folder.at("cluster-n1")
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        let user = geteuid()
        // The parent is checked first, and may belong to root.
        let rejected = user == 0 ? path : folder.path
        #expect(
            throws: StartFailure(
                "\(rejected) belongs to user \(user), but raftd runs as 4711: run it as that user, or choose another --data-dir",
                status: .failure)
        ) { try DataFolder(making: path, as: 4711) }
    }

    /// As when a container is given a folder of its host.
    @Test(.enabled(if: geteuid() == 0, "only root can give files away"), arguments: ["db", "db/cluster-n1"])
    func rootTakesAnotherUsersDirectoryWithAWarning(name: String) throws {
        try FileManager.default.createDirectory(atPath: folder.at(name), withIntermediateDirectories: true)
        try FileManager.default.setAttributes([.ownerAccountID: 65534], ofItemAtPath: folder.at(name))
        let warnings = try DataDirectory(for: try member()).warnings
        #expect(warnings.count { $0.hasPrefix("\(folder.at(name)) belongs to user 65534") } == 1)
    }

    // MARK: - Data left behind

    private func beginnings(_ options: Options) throws -> [String] {
        try DataDirectory(for: options).warnings.filter { $0.contains(" starts empty, next to existing data: ") }
    }

    @Test func dataOfAnotherNameAreNotMissedInSilence() throws {
        let place = "--session-db-path \(folder.at("db"))"
        let first = try options("--cluster-port 4 --metadata-only --node-id old \(place)")
        let second = try options("--cluster-port 4 --metadata-only --node-id new \(place)")
        let alone = try options("--http-port 0 \(place)")
        #expect(try beginnings(first) == [])
        #expect(
            try beginnings(second) == [
                "\(folder.at("db/cluster-new")) starts empty, next to existing data: to use cluster-old, "
                    + "stop this node and start it with --cluster-port and --node-id old"
            ])
        #expect(try beginnings(second) == [], "once is enough")
        #expect(try beginnings(alone).first?.contains("cluster-new, stop this node") == true)
        try FileManager.default.removeItem(atPath: folder.at("db/cluster-new"))
        #expect(
            try beginnings(second).first?.contains("sessions, stop this node and start it without --cluster-port")
                == true)
    }

    /// Several nodes may share a place.
    @Test func dataInUseAreNotLeftBehind() throws {
        let place = "--session-db-path \(folder.at("db"))"
        let other = try DataDirectory(for: try options("--cluster-port 4 --metadata-only --node-id n2 \(place)"))
        #expect(try beginnings(try member()) == [])
        withExtendedLifetime(other) {}
    }

    @Test func openPermissionsAreTakenAway() throws {
        try FileManager.default.createDirectory(
            atPath: folder.at("db/cluster-n1"), withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o755])
        let warnings = try DataDirectory(for: try member()).warnings
        #expect(try folder.mode("db/cluster-n1") == 0o700)
        #expect(warnings.contains { $0.hasSuffix("was accessible to other users (mode 755); changed its mode to 700") })
    }

    @Test func aDamagedFormatIsCorruption() throws {
        let path = try DataDirectory(for: try member()).path
        try folder.write(#"{"format_version":1}"#, to: "db/cluster-n1/FORMAT")
        let refusal = try refusal(try member())
        #expect(refusal.status == .corruption)
        #expect(refusal.message.hasPrefix("\(path)/FORMAT is corrupt at offset 0"))
    }

    @Test func aNewerFormatIsRefused() throws {
        _ = try DataDirectory(for: try member())
        try folder.write(#"{"format_version":99}"#, to: "db/cluster-n1/FORMAT")
        let refusal = try refusal(try member())
        #expect(refusal.status == .failure)
        #expect(refusal.message.contains("format 99, written by a newer raftd"))
    }

    @Test(arguments: ["raft_meta", "raft_log/00000001.segment"])
    func dataWithoutFormatIsCorruption(name: String) throws {
        _ = try DataDirectory(for: try member())
        try FileManager.default.removeItem(atPath: folder.at("db/cluster-n1/FORMAT"))
        try folder.write("", to: "db/cluster-n1/\(name)")
        #expect(try refusal(try member()).status == .corruption)
    }

    /// A first start that was cut off, on a disk that loses what it has confirmed.
    @Test func anEmptyFormatIsNoneUntilThereAreData() throws {
        let first = try DataDirectory(for: try member()).identity
        try folder.write("", to: "db/cluster-n1/FORMAT")
        #expect(try DataDirectory(for: try member()).identity != first)
        try folder.write("", to: "db/cluster-n1/FORMAT")
        try folder.write("1", to: "db/cluster-n1/raft_meta")
        let refusal = try refusal(try member())
        #expect(refusal.status == .corruption && refusal.message.contains("restart with the same flags"))
    }

    /// A crash while `FORMAT` was replaced is no reason not to start.
    @Test func leftoversOfACrashAreRemoved() throws {
        let identity = try DataDirectory(for: try member()).identity
        try folder.write("half", to: "db/cluster-n1/FORMAT.tmp")
        let directory = try DataDirectory(for: try member())
        #expect(directory.identity == identity)
        #expect(try directory.image.names(in: "") == ["FORMAT", "LOCK", "contents", "data", "raft_log"])
    }

    // MARK: - Damage

    /// A copy of the directory from before may have forgotten a vote or an entry that others count on.
    @Test func damagedDataAreNeverToBeReplacedByAnOlderCopy() {
        let damage = CorruptionError(path: "raft_log/0001", offset: 7, reason: "a bit flipped")
        let failure = RecoveryFailure.corruption(damage).startFailure(in: "/data")
        #expect(failure.status == .corruption)
        for part in [
            "/data/raft_log/0001", "offset 7", "move the directory away", "raftctl replace", "Never put",
        ] {
            #expect(failure.description.contains(part), "\(failure)")
        }
    }

    // MARK: - Places

    @Test func aStandaloneNodeWarnsOfATemporaryPlace() throws {
        let place = "/tmp/raftd-tests-\(UUID().uuidString)"
        defer { remove(place) }
        let warnings = try DataDirectory(for: try options("--http-port 0 --data-dir \(place)")).warnings
        #expect(warnings.count == 1)
        #expect(warnings.first?.hasPrefix("\(place)/sessions is ") == true)
        #expect(warnings.first?.hasSuffix("set --data-dir to a directory on persistent storage") == true)
    }

    @Test(.enabled(if: FileManager.default.isWritableFile(atPath: "/dev/shm"), "there is no /dev/shm"))
    func memoryIsWarnedOf() throws {
        let place = "/dev/shm/raftd-tests-\(UUID().uuidString)"
        defer { remove(place) }
        #expect(
            try DataDirectory(for: try member(place)).warnings == [
                "\(place)/cluster-n1 is in memory (tmpfs), and is lost when the machine restarts: set --data-dir to a directory on persistent storage"
            ])
    }

    private func remove(_ path: String) {
        do { try FileManager.default.removeItem(atPath: path) } catch { Issue.record(error) }
    }
}

/// Something that another thread lets go of.
private final class Box: @unchecked Sendable {
    var value: DataDirectory?

    init(_ value: DataDirectory?) {
        self.value = value
    }
}

/// How many descriptors of this process are open on a file.
private func openDescriptors(of path: String) -> Int {
    let manager = FileManager.default
    // discarded: a descriptor may have been closed since it was listed
    let descriptors = (try? manager.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
    return descriptors.count { descriptor in
        // discarded: as above
        (try? manager.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(descriptor)")) == path
    }
}
