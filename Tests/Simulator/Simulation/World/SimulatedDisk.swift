public import Bytes
import DataFiles
public import Raft

/// A data directory on a disk that may lose power: what is not synced may be lost, in part or as a whole.
///
/// The bytes of a file become durable with its sync, its name with that of its directory. Directories exist.
public struct SimulatedDisk: DirectoryImage, Sendable {
    /// A change of a directory's names.
    enum NameChange: Sendable {
        case link(name: String, file: Int)
        case rename(from: String, to: String)
        case unlink(name: String)
    }

    /// True to acknowledge syncs without doing them. A simulation that still passes proves nothing.
    public var ignoresSync = false

    var files: [SimulatedFile] = []
    /// The file of each path; looked up, never iterated in an order that matters.
    private(set) var names: [String: Int] = [:]
    private(set) var durableNames: [String: Int] = [:]
    private(set) var pendingNames: [(directory: String, change: NameChange)] = []

    /// The operations performed since this was set.
    public var recording: [DiskOperation]?

    public init() {}

    // MARK: Operations

    public mutating func perform(_ operations: some Sequence<DiskOperation>) {
        for operation in operations { perform(operation) }
    }

    /// - Precondition: the operation makes sense: what it names exists, what it creates does not.
    public mutating func perform(_ operation: DiskOperation) {
        recording?.append(operation)
        switch operation {
        case .create(let path):
            invariant(names[path] == nil, "\(path) is created, but exists")
            files.append(SimulatedFile())
            change(.link(name: path, file: files.count - 1), in: path)
        case .write(let path, let offset, let bytes):
            files[file(path)].perform(.write(offset: Int(offset), bytes: bytes))
        case .writeZeros(let path, let offset, let count):
            files[file(path)].perform(.zeros(offset: Int(offset), count: Int(count)))
        case .sync(let path):
            let file = file(path)
            if !ignoresSync { files[file].sync() }
        case .truncate(let path, let size):
            invariant(files[file(path)].contents.count >= Int(size), "a cut makes \(path) longer")
            files[file(path)].perform(.truncate(size: Int(size)))
        case .link(let source, let target):
            invariant(names[target] == nil, "\(target) is linked to \(source), but exists")
            change(.link(name: target, file: file(source)), in: target)
        case .rename(let source, let target):
            invariant(names[source] != nil, "\(source) is renamed, but does not exist")
            change(.rename(from: source, to: target), in: target)
        case .remove(let path):
            invariant(names[path] != nil, "\(path) is removed, but does not exist")
            change(.unlink(name: path), in: path)
        case .syncDirectory(let path): if !ignoresSync { syncDirectory(path) }
        }
    }

    /// True if an operation takes space that no file has yet.
    func needsSpace(for operation: DiskOperation) -> Bool {
        if case .create = operation { true } else { growth(by: operation) > 0 }
    }

    /// The bytes by which an operation lengthens its file.
    func growth(by operation: DiskOperation) -> Int {
        switch operation {
        case .write(let path, let offset, _), .writeZeros(let path, let offset, _):
            max(0, Int(offset) + operation.writtenBytes - files[file(path)].contents.count)
        default: 0
        }
    }

    /// The size of all files.
    public var usedBytes: Int { Set(names.values).reduce(0) { $0 + files[$1].contents.count } }

    func file(_ path: String) -> Int {
        guard let file = names[path] else { invariantFailure("\(path) does not exist") }
        return file
    }

    private mutating func change(_ change: NameChange, in path: String) {
        SimulatedDisk.apply(change, to: &names)
        pendingNames.append((SimulatedDisk.directory(of: path), change))
    }

    private mutating func syncDirectory(_ directory: String) {
        for (place, change) in pendingNames where place == directory { SimulatedDisk.apply(change, to: &durableNames) }
        pendingNames.removeAll { $0.directory == directory }
    }

    private static func apply(_ change: NameChange, to names: inout [String: Int]) {
        switch change {
        case .link(let name, let file): names[name] = file
        case .rename(let source, let target):
            // Two names of one file stay as they are (POSIX).
            guard let file = names[source], names[target] != file else { return }
            names[source] = nil
            names[target] = file
        case .unlink(let name): names[name] = nil
        }
    }

    private static func directory(of path: String) -> String {
        path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
    }

    // MARK: Crashes

    /// Cuts the power: everything that was not synced is undone.
    public mutating func crash() {
        for file in files.indices { files[file].crash() }
        forgetNames()
    }

    /// Cuts the power while the disk works: of the bytes not synced any 512-byte sectors may have made it, of the changes to names
    /// any first few.
    public mutating func crash(tearing random: inout SeededRandom) {
        for file in files.indices { files[file].crash(tearing: &random) }
        for directory in ["", "raft_log", "data", "contents"] {
            let changes = pendingNames.filter { $0.directory == directory }
            let count = Int.random(in: 0...changes.count, using: &random)
            for (_, change) in changes.prefix(count) { SimulatedDisk.apply(change, to: &durableNames) }
        }
        forgetNames()
    }

    /// Cuts the power: of the changes to names those are on the disk whose bits are set; what was written and not synced is lost.
    mutating func crash(keepingNames kept: UInt64) {
        for file in files.indices { files[file].crash() }
        for (place, pending) in pendingNames.enumerated() where kept >> UInt64(place) & 1 == 1 {
            SimulatedDisk.apply(pending.change, to: &durableNames)
        }
        forgetNames()
    }

    private mutating func forgetNames() {
        pendingNames = []
        names = durableNames
        // A file without a name is gone; its number stays taken.
        let named = Set(names.values)
        for file in files.indices where !named.contains(file) { files[file] = SimulatedFile() }
    }

    // MARK: DirectoryImage

    public func names(in directory: String) throws(DiskReadFailure) -> [String] {
        let prefix = directory.isEmpty ? "" : directory + "/"
        return names.keys.filter { SimulatedDisk.directory(of: $0) == directory }
            .map { String($0.dropFirst(prefix.count)) }.sorted()
    }

    public func size(of path: String) throws(DiskReadFailure) -> UInt64? {
        names[path].map { UInt64(files[$0].contents.count) }
    }

    public func read(_ path: String, offset: UInt64, count: Int) throws(DiskReadFailure) -> [UInt8] {
        guard let file = names[path] else { throw DiskReadFailure(path: path, reason: "there is no such file") }
        let bytes = files[file].contents
        let start = min(Int(offset), bytes.count)
        return Array(bytes[start..<min(start + count, bytes.count)])
    }
}

/// Faults of the hardware beside the loss of power.
extension SimulatedDisk {
    /// Flips a bit of the durable contents; processes read it so from now on.
    /// - Parameter bit: 0 is the lowest.
    /// - Precondition: the file exists and is durable up to `offset`; nothing of it waits for a sync.
    public mutating func flipBit(of path: String, at offset: Int, bit: Int) {
        files[file(path)].flipBit(at: offset, bit: bit)
    }

    /// Fails a sync of the file: what waited for it never gets to the platter, though processes read it until the power goes, and no later
    /// sync brings it there.
    public mutating func failSync(of path: String) {
        files[file(path)].failSync()
    }

    /// All files, sorted.
    public var paths: [String] { names.keys.sorted() }

    /// The number of bytes of a file that survive a crash: 0 when it does not exist.
    public func durableSize(of path: String) -> Int { names[path].map { files[$0].durable.count } ?? 0 }

    // MARK: A cache without a battery

    /// The durable contents of the newest segment of the log at one moment.
    struct Segment {
        fileprivate let paths: Set<String>
        /// The chunks that were there at that moment.
        let chunks: [Chunk.ID]
        fileprivate let path: String
        fileprivate let file: SimulatedFile
    }

    /// The newest segment as it is on the platter; `nil` before there is one.
    var newestSegment: Segment? {
        guard let path = paths.last(where: { $0.hasPrefix("raft_log/") && $0.hasSuffix(".segment") }) else {
            return nil
        }
        return Segment(
            paths: Set(paths).subtracting(chunkPaths), chunks: chunks, path: path,
            file: SimulatedFile(durable: files[file(path)].durable))
    }

    /// Loses what the segment got since.
    /// - Returns: whether there was such a loss: with another segment begun, or another snapshot made, the log would have a hole.
    mutating func restore(_ segment: Segment) -> Bool {
        guard Set(paths).subtracting(chunkPaths) == segment.paths,
            files[file(segment.path)].durable != segment.file.durable
        else { return false }
        files[file(segment.path)] = segment.file
        return true
    }
}

extension DiskOperation {
    var writtenBytes: Int {
        switch self {
        case .write(_, _, let bytes): bytes.count
        case .writeZeros(_, _, let count): Int(count)
        default: 0
        }
    }
}
