public import DataFiles
public import StateMachine
import TLS

/// Reads and verifies a backup file in one pass: the snapshot, then the contents if it has them.
public final class BackupFileReader {
    public let state: StateMachine
    /// The chunks that follow the snapshot.
    public let appendix: BackupFraming.Appendix?
    /// The chunks read so far that the cluster could not supply when the backup was taken.
    public private(set) var missingChunks: Set<Chunk.ID> = []
    private let source: any ByteSource
    private let name: String
    /// Read from the source and not yet consumed.
    private var buffer: [UInt8]
    private var trailer: EtcdTrailer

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
        appendix = decoder.appendix
        self.trailer = trailer
        buffer = rest ?? []
    }

    public var hasContents: Bool { appendix == .contents }

    /// Calls `body` for each chunk of the ``appendix``, with `nil` for one that is missing, corrupt or cut off.
    public func readContents(_ body: (Chunk, [UInt8]?) throws -> Void) throws {
        guard let appendix else { return }
        var isDamaged = false
        for chunk in SnapshotOutline(state).chunks(appendix) {
            try fillBuffer(to: chunk.size)
            let bytes: [UInt8] = Array(buffer.prefix(chunk.size))
            buffer.removeFirst(bytes.count)
            let isIntact = chunk.matches(bytes)
            if !isIntact { isDamaged = true }
            if !isIntact, bytes == chunk.placeholder { missingChunks.insert(chunk.id) }
            try body(chunk, isIntact ? bytes : nil)
        }
        try fillBuffer(to: EtcdTrailer.maximumSize + 1)
        guard buffer.isEmpty || appendix == .packs && trailer.hasShape(of: buffer) && (isDamaged || trailer.isValid)
        else {
            throw BackupFailure("\(name) is corrupt: unexpected data after the end of the backup")
        }
    }

    private func fillBuffer(to count: Int) throws {
        while buffer.count < count, let piece = try source.next() {
            buffer += piece
            if appendix == .packs { trailer.add(piece) }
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
    /// With the zeros before it, which pad the file to a multiple of 512 bytes.
    static let maximumSize: Int = 511 + SHA256.length

    private let hasher: SHA256.Hasher = SHA256.Hasher()
    private var tail: [UInt8] = []

    mutating func add(_ bytes: [UInt8]) {
        var all: [UInt8] = tail + bytes
        tail = Array(all.suffix(SHA256.length))
        all.removeLast(tail.count)
        hasher.add(all)
    }

    func hasShape(of rest: [UInt8]) -> Bool {
        (SHA256.length...Self.maximumSize).contains(rest.count) && rest.dropLast(SHA256.length).allSatisfy { $0 == 0 }
    }

    /// Can be read once.
    var isValid: Bool { hasher.finish() == tail }
}
