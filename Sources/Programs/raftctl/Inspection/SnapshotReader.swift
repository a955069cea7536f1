import Raft
import StateMachine
import Storage

/// Reads and verifies a snapshot incrementally.
enum SnapshotReader {
    /// The state in the file at `path` of `image`.
    /// - Complexity: O(bytes); memory for the state and 1 MiB.
    static func state(in path: String, of image: FileDirectoryImage) throws(ToolFailure) -> StateMachine {
        do throws(RecoveryFailure) {
            return try LoadedSnapshot.read(path, from: image).stateMachine
        } catch .corruption(let error) {
            throw ToolFailure("\(path): \(SnapshotFailure(offset: error.offset, reason: error.reason))")
        } catch {
            throw ToolFailure("\(error)")
        }
    }
}
