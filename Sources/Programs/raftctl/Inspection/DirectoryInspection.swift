import DataFiles
import Raft
import Startup
import StateMachine
import Storage

/// Reads the small files of a data directory and reports damage, without changing anything.
struct DirectoryInspection {
    let path: String
    let image: FileDirectoryImage
    private(set) var format: FormatFile?
    private(set) var hardState: HardState?
    private(set) var peers: [PeersFile.Peer] = []
    /// Damaged files and records, one line each.
    var damages: [String] = []

    /// - Throws: unless `path` is a data directory, or contains exactly one.
    init(_ path: String) throws(ToolFailure) {
        self.path = try DirectoryInspection.find(path)
        image = FileDirectoryImage(directory: self.path)
        readFormat()
        readHardState()
        readPeers()
    }

    /// Finds the data directory: `path`, or the only one in it, so that the value of `--session-db-path` works, too.
    private static func find(_ path: String) throws(ToolFailure) -> String {
        let name = String(path.split(separator: "/").last ?? "")
        let parent = DataRoot(PrivateFolder.parent(of: String(path.reversed().drop { $0 == "/" }.reversed())))
        do {
            // The default path lacks its links after a reboot.
            let isElsewhere =
                parent.isDefault && NodeDirectory.isName(name) && !StandardIO.exists("\(path)/\(FormatFile.path)")
            let path = isElsewhere ? try parent.find(name) : path
            let root = DataRoot(path)
            let names = root.isDefault ? [] : try FileDirectoryImage(directory: path).names(in: "")
            let known = [
                FormatFile.path, MetaFile.path, PeersFile.path, SegmentedLog.directory, SnapshotFile.directory,
            ]
            if names.contains(where: known.contains) { return path }
            let nodes = root.entries.filter { NodeDirectory.isName($0.name) }
            if nodes.count == 1 { return nodes[0].path }
            let what =
                nodes.isEmpty
                ? "not a raftd data directory"
                : "contains the data of several nodes: \(nodes.map(\.path).joined(separator: ", "))"
            throw DiskReadFailure(path: path, reason: what)
        } catch {
            throw ToolFailure("\(error)")
        }
    }

    /// Names each conversation with a pack that is missing or has the wrong size.
    mutating func checkPacks(of state: StateMachine) {
        let missing = state.contents.packs().filter {
            // discarded: an unreadable file counts as missing
            (try? image.size(of: ChunkFile.path(of: $0.id))) != UInt64($0.size)
        }
        damages += state.sessionArchive.loss(of: Set(missing.map(\.id))).sessions.map {
            "\(ChunkFile.directory): archived entries of \(ShownText.shown($0, limit: Name.maximumCount)) are missing"
        }
    }

    private mutating func readFormat() {
        guard let bytes = contents(of: FormatFile.path) else { return }
        do throws(FormatFile.Failure) {
            format = try FormatFile.decode(bytes)
        } catch {
            damages.append("\(error)")
        }
    }

    private mutating func readHardState() {
        do throws(RecoveryFailure) {
            hardState = try MetaFile.read(from: image)
            if hardState == nil { damages.append("\(MetaFile.path): it is missing") }
        } catch {
            damages.append("\(error)")
        }
    }

    private mutating func readPeers() {
        guard let bytes = contents(of: PeersFile.path) else { return }
        do throws(CorruptionError) {
            peers = try PeersFile.decode(bytes)
        } catch {
            damages.append("\(error)")
        }
    }

    private mutating func contents(of name: String) -> [UInt8]? {
        do throws(DiskReadFailure) {
            if let bytes = try ReplacedFile.contents(of: name, in: image) { return bytes }
            damages.append("\(name): it is missing")
            return nil
        } catch {
            damages.append("\(error)")
            return nil
        }
    }
}
