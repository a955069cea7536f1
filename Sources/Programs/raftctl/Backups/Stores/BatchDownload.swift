import Backups
import Glibc

/// The state of a batch's objects across the rclone commands that download it.
struct BatchDownload {
    private static let maximumAttempts: Int = 3

    /// The objects for the next command: those with the fewest attempts, so that failing ones do not block the rest.
    private(set) var pending: [String]
    /// The last error of each object that is listed and not downloaded.
    private(set) var errors: [String: String] = [:]
    private let batch: Batch
    private var attempts: [String: Int] = [:]
    private var corrupt: Set<String> = []
    /// The commands that failed without naming an object.
    private var generalFailures: Int = 0

    init(_ batch: Batch) {
        self.batch = batch
        pending = batch.names
    }

    var downloaded: [String] { batch.names.filter { size(of: $0) != nil } }

    /// Records the result of a command for ``pending``, and removes its incomplete files.
    /// - Throws: `failure`, if too many commands have failed without naming an object.
    mutating func record(_ command: Rclone, failure: (any Error)?, listing: Listing) throws {
        if let failure, pending.allSatisfy({ command.objectErrors[$0] == nil }) {
            generalFailures += 1
            guard generalFailures < Self.maximumAttempts else { throw failure }
        }
        for name in pending {
            let error: String? = command.objectErrors[name]
            if command.end != .exited(0), error != nil || size(of: name) != listing[name] { unlink(path(name)) }
            guard error != nil || failure == nil else { continue }
            attempts[name, default: 0] += 1
            errors[name] = error
        }
        corrupt.formUnion(command.corruptObjects)
        let absent: Set<String> = Set(batch.names.filter { listing[$0] != nil && size(of: $0) == nil })
        errors = errors.filter { absent.contains($0.key) }
        let fewest: Int = absent.map { attempts[$0] ?? 0 }.min() ?? 0
        pending = fewest < Self.maximumAttempts ? absent.filter { attempts[$0] ?? 0 == fewest }.sorted() : []
    }

    /// Creates an empty file for each object that cannot be decrypted.
    /// - Returns: the other errors.
    func finish() throws -> [String: String] {
        for name in corrupt where errors[name] != nil { try FileSink(path(name)).flush() }
        return errors.filter { !corrupt.contains($0.key) }
    }

    private func path(_ name: String) -> String { "\(batch.folder)/\(name)" }

    private func size(of name: String) -> UInt64? {
        var status = stat()
        return stat(path(name), &status) == 0 ? UInt64(status.st_size) : nil
    }
}
