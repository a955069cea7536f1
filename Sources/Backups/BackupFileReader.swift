public import Raft
public import StateMachine
import TLS

/// Reads and verifies a backup file in one pass: the snapshot, then the contents if it has them.
public final class BackupFileReader {
    public let state: StateMachine
    public let hasContents: Bool
    /// The chunks read so far that the cluster could not supply when the backup was taken.
    public private(set) var missingChunks: Set<Chunk.ID> = []
    private let source: any ByteSource
    private let name: String
    /// Read from the source and not yet consumed.
    private var buffer: [UInt8]

    /// Reads the snapshot.
    /// - Parameter name: for messages.
    /// - Complexity: memory for the state.
    public init(_ source: any ByteSource, name: String, keepsOnlyHeaps: Bool = false) throws {
        self.source = source
        self.name = name
        var decoder = SnapshotDecoder(keepsOnlyHeaps: keepsOnlyHeaps)
        decoder.isBackup = true
        var trailer = EtcdTrailer()
        var rest: [UInt8]?
        do {
            while rest == nil, let piece = try source.next() {
                try decoder.add(piece[...])
                trailer.add(piece)
                rest = decoder.takeContents()
            }
            let hasTrailer: Bool = decoder.hasEtcdTrailer
            state = try decoder.finish().0
            guard !hasTrailer || trailer.isValid else {
                throw BackupFailure("\(name) is corrupt: the SHA-256 at its end does not match")
            }
        } catch let failure as SnapshotFailure {
            throw BackupFailure("\(name): \(failure)")
        }
        hasContents = rest != nil
        buffer = rest ?? []
    }

    /// Calls `body` for each chunk of the state, with `nil` for one that is missing, corrupt or cut off.
    /// - Precondition: ``hasContents``.
    public func readContents(_ body: (Chunk, [UInt8]?) throws -> Void) throws {
        precondition(hasContents, "\(name) has no contents")
        for chunk in SnapshotOutline(state).chunks() {
            while buffer.count < chunk.size, let piece = try source.next() { buffer += piece }
            let bytes: [UInt8] = Array(buffer.prefix(chunk.size))
            buffer.removeFirst(bytes.count)
            let isIntact = chunk.matches(bytes)
            if !isIntact, bytes == chunk.placeholder { missingChunks.insert(chunk.id) }
            try body(chunk, isIntact ? bytes : nil)
        }
        guard buffer.isEmpty, try source.next() == nil else {
            throw BackupFailure("\(name) is corrupt: unexpected data after the end of the backup")
        }
    }
}

extension Chunk {
    /// The stand-in for this chunk in a partial backup file: `RAFTD-MISSING`, cut or padded with zeros to its size.
    public var placeholder: [UInt8] {
        let mark = Array("RAFTD-MISSING".utf8.prefix(size))
        return mark + Array(repeating: 0, count: size - mark.count)
    }
}

/// Checks the last 32 bytes of a file from `etcdctl snapshot save`: the SHA-256 of all before them.
private struct EtcdTrailer {
    private let hasher: SHA256.Hasher = SHA256.Hasher()
    private var tail: [UInt8] = []

    mutating func add(_ bytes: [UInt8]) {
        var all: [UInt8] = tail + bytes
        tail = Array(all.suffix(SHA256.length))
        all.removeLast(tail.count)
        hasher.add(all)
    }

    /// Can be read once.
    var isValid: Bool { hasher.finish() == tail }
}
