import Raft
import StateMachine
import Storage

/// Reads and verifies a snapshot or a backup incrementally.
enum SnapshotReader {
    /// The state in a file, or in standard input for `-`.
    static func state(inFile path: String) throws(ToolFailure) -> StateMachine {
        if path == "-" { return try stateFromInput() }
        let name = path.lastIndex(of: "/").map { String(path[path.index(after: $0)...]) } ?? path
        return try state(in: name, of: FileDirectoryImage(directory: PrivateFolder.parent(of: path)), isBackup: true)
    }

    /// The state in the file at `path` of `image`.
    /// - Complexity: O(bytes); memory for the state and 1 MiB.
    static func state(in path: String, of image: FileDirectoryImage, isBackup: Bool = false) throws(ToolFailure)
        -> StateMachine
    {
        do throws(RecoveryFailure) {
            return try LoadedSnapshot.read(path, from: image, takesEtcdTrailer: isBackup).stateMachine
        } catch .corruption(let error) {
            throw ToolFailure("\(path): \(SnapshotFailure(offset: error.offset, reason: error.reason))")
        } catch {
            throw ToolFailure("\(error)")
        }
    }

    private static func stateFromInput() throws(ToolFailure) -> StateMachine {
        var decoder = SnapshotDecoder()
        decoder.takesEtcdTrailer = true
        try StandardIO.forEachPieceOfInput { bytes throws(ToolFailure) in
            try add(bytes, to: &decoder, "standard input")
        }
        return try finish(&decoder, "standard input")
    }

    /// - Throws: ``ToolFailure`` with the damage and its position.
    static func add(_ bytes: [UInt8], to decoder: inout SnapshotDecoder, _ path: String) throws(ToolFailure) {
        do throws(SnapshotFailure) {
            try decoder.add(bytes[...])
        } catch {
            throw ToolFailure("\(path): \(error)")
        }
    }

    /// - Throws: ``ToolFailure`` if the file is incomplete.
    static func finish(_ decoder: inout SnapshotDecoder, _ path: String) throws(ToolFailure) -> StateMachine {
        do throws(SnapshotFailure) {
            return try decoder.finish().0
        } catch {
            throw ToolFailure("\(path): \(error)")
        }
    }
}
