import Bytes

/// `raft_meta`: the hard state. One line of JSON,
/// `{"current_term":7,"voted_for":"n1","voted_for_instance":"<32 hex>","crc32c":"<8 hex>"}`, both votes `null` without a vote, with
/// spaces behind it up to a page.
///
/// A node must be able to vote when its disk is full. So each hard state is written over `raft_meta.spare`, and the two files
/// swap names.
public enum MetaFile {
    public static let path = "raft_meta"
    /// The file that the next hard state overwrites. Its contents do not matter.
    public static let sparePath = "raft_meta.spare"
    /// A second name of the hard state that is being replaced, for a moment.
    public static let oldPath = "raft_meta.old"

    /// Of the file and of the spare one, in bytes: no state is longer, so neither ever grows.
    static let size = 4096

    public static func encode(_ state: HardState) -> [UInt8] {
        var bytes = ChecksummedDocument.encode([
            JSONObject.Member(key: "current_term", value: JSONValue(state.currentTerm)),
            JSONObject.Member(key: "voted_for", value: state.votedFor.map { .string($0.nodeID) } ?? .null),
            JSONObject.Member(
                key: "voted_for_instance", value: state.votedFor.map { .string($0.instance.description) } ?? .null),
        ])
        invariant(bytes.count <= size, "a hard state of \(bytes.count) bytes: the node id is too long")
        bytes.insert(contentsOf: [UInt8](repeating: UInt8(ascii: " "), count: size - bytes.count), at: bytes.count - 1)
        return bytes
    }

    /// - Throws: the damage in `bytes`, if `encode` has not written them.
    public static func decode(_ bytes: [UInt8]) throws(CorruptionError) -> HardState {
        guard bytes.count == size, bytes.last == UInt8(ascii: "\n") else {
            throw corruption("it is not one line of \(size) bytes")
        }
        let end = bytes.dropLast().lastIndex { $0 != UInt8(ascii: " ") } ?? -1
        let object = try ChecksummedDocument.decode(bytes[...end] + [UInt8(ascii: "\n")], path: path)
        guard let term = object["current_term"]?.uint64, let name = object["voted_for"],
            let instance = object["voted_for_instance"], object.members.count == 3
        else { throw corruption("it does not contain current_term, voted_for and voted_for_instance") }
        guard term <= LogPosition.maximumTerm else { throw corruption("its term \(term) is out of range") }
        if name.isNull, instance.isNull { return HardState(currentTerm: term, votedFor: nil) }
        guard let nodeID = name.string, let id = instance.string.flatMap(RandomID.init(hex:)) else {
            throw corruption("voted_for and voted_for_instance are not an id and an instance, nor both null")
        }
        return HardState(currentTerm: term, votedFor: Identity(nodeID: nodeID, instance: id))
    }

    /// The hard state in a directory, or `nil` when it was never written.
    public static func read(from image: some DirectoryImage) throws(RecoveryFailure) -> HardState? {
        guard let bytes = try RecoveryFailure.reading(try ReplacedFile.contents(of: path, in: image)) else {
            return nil
        }
        do throws(CorruptionError) {
            return try decode(bytes)
        } catch {
            throw .corruption(error)
        }
    }

    /// Checks that `state` is at least as new as a log that ends at `last`: it is written before any entry of its term.
    /// - Returns: `state`, or the initial one when neither it nor the log was ever written.
    public static func verify(
        _ state: HardState?, against last: LogPosition
    ) throws(CorruptionError) -> HardState {
        guard let state else {
            if last.index > 0 { throw corruption("it is missing, though the log holds entries up to \(last)") }
            return .initial
        }
        guard state.currentTerm >= last.term else {
            throw corruption("its term \(state.currentTerm) is older than the log, which ends at \(last)")
        }
        return state
    }

    /// Makes `state` durable, atomically, in a directory that may have none yet.
    public static func operations(for state: HardState) -> [DiskOperation] {
        ReplacedFile.replace(path, with: encode(state))
    }

    /// Makes `state` durable, atomically and without allocating disk space.
    /// - Precondition: the operations of ``repairs(in:)`` were performed in this directory.
    public static func operationsInPlace(for state: HardState) -> [DiskOperation] {
        [
            .write(path: sparePath, offset: 0, bytes: encode(state)),
            .sync(path: sparePath),
            .link(from: path, to: oldPath),
            .rename(from: sparePath, to: path),
            .rename(from: oldPath, to: sparePath),
            .syncDirectory(path: ""),
        ]
    }

    /// The operations that create `raft_meta` and the spare file in full size, and remove leftovers of a crash. Perform them before the
    /// first ``operationsInPlace(for:)`` of a run. They allocate space only at the first start, or after a crash during it.
    /// - Precondition: ``verify(_:against:)`` has accepted the hard state in this directory.
    public static func repairs(in image: some DirectoryImage) throws(RecoveryFailure) -> [DiskOperation] {
        let contents = try RecoveryFailure.reading(try ReplacedFile.contents(of: path, in: image))
        let spare = try RecoveryFailure.reading(try ReplacedFile.contents(of: sparePath, in: image))
        let old = try RecoveryFailure.reading(try ReplacedFile.contents(of: oldPath, in: image))
        // Equal contents may mean one file with two names, which must not be written over.
        let isUsable = { (file: [UInt8]?) in file?.count == size && file != contents }
        var operations: [DiskOperation] = []
        if isUsable(spare) {
            if old != nil { operations.append(.remove(path: oldPath)) }
        } else if spare == nil, isUsable(old) {
            operations.append(.rename(from: oldPath, to: sparePath))
        } else {
            if old != nil { operations.append(.remove(path: oldPath)) }
            if spare != nil { operations.append(.remove(path: sparePath)) }
            operations.append(.create(path: sparePath))
            operations.append(.writeZeros(path: sparePath, offset: 0, count: UInt64(size)))
        }
        operations += [.sync(path: sparePath), .syncDirectory(path: "")]
        if contents == nil { operations += self.operations(for: .initial) }
        return operations
    }

    private static func corruption(_ reason: String) -> CorruptionError {
        CorruptionError(path: path, offset: 0, reason: reason)
    }
}
