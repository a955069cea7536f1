import DataFiles
import Glibc
import Raft
import Storage

/// Reads or creates the `FORMAT` file of a locked data directory.
struct FormatFileStore {
    let directory: String

    /// Reads `FORMAT`. In an empty directory it creates one, with a new instance id.
    /// It completes an accepted invitation.
    /// - Throws: exit 65 if it is damaged, or missing beside data; exit 1 if it is unreadable, of a newer version or another node's.
    func format(nodeID: String) throws(StartFailure) -> FormatFile {
        let leftovers = try reading { image throws(DiskReadFailure) in try ReplacedFile.repairs(in: image) }
        if let format = try existing(nodeID: nodeID) {
            let reset = try reading { image throws(DiskReadFailure) in
                try format.discardingLog(in: image, instance: .random())
            }
            try perform(leftovers + (reset?.operations ?? []))
            return reset?.format ?? format
        }
        let data = try reading(Self.namesOfData)
        guard data.isEmpty else {
            throw StartFailure(
                "\(directory) has no \(FormatFile.path), but contains \(data.joined(separator: ", ")): restore the file, or choose an empty directory",
                status: .corruption)
        }
        let format = FormatFile(nodeID: nodeID, instance: .random(), clusterID: .none)
        try perform(leftovers + format.operations())
        return format
    }

    /// Rejects a `--max-format` that asks for a way back which starting would close.
    func checkHold(at limit: DiskFormat, nodeID: String) throws(StartFailure) {
        guard limit < .oldestWritable else { return }
        let hasFile = access("\(directory)/\(FormatFile.path)", F_OK) == 0
        if hasFile, try existing(nodeID: nodeID)?.diskFormat ?? .v2 >= .oldestWritable { return }
        let oldest = DiskFormat.oldestWritable.rawValue
        throw StartFailure(
            """
            --max-format (RAFTD_MAX_FORMAT) is \(limit.rawValue), but this release writes only disk format \(oldest) and \
            later. Take a backup with the installed release, and then remove the setting or set it to \(oldest)
            """, status: .usage)
    }

    /// Reads `FORMAT`; nil if there is none.
    /// - Throws: as `format`.
    func existing(nodeID: String) throws(StartFailure) -> FormatFile? {
        let contents = try reading { image throws(DiskReadFailure) in
            try ReplacedFile.contents(of: FormatFile.path, in: image)
        }
        guard let contents else { return nil }
        if contents.isEmpty {
            // The first start was cut off, on a disk that does not keep what it has confirmed.
            guard try !reading(Self.namesOfData).isEmpty else { return nil }
            throw StartFailure(
                "\(directory)/\(FormatFile.path) is empty, so the owner of this data is unknown: move the directory away and restart with the same flags (the other members replicate the data), or `raftctl restore` a backup",
                status: .corruption)
        }
        return try decode(contents, nodeID: nodeID)
    }

    private func decode(_ contents: [UInt8], nodeID: String) throws(StartFailure) -> FormatFile {
        let format: FormatFile
        do throws(FormatFile.Failure) {
            format = try FormatFile.decode(contents)
        } catch {
            switch error {
            case .corruption(let error): throw StartFailure("\(directory)/\(error)", status: .corruption)
            case .newer: throw StartFailure("\(directory): \(error)")
            }
        }
        guard format.nodeID == nodeID else {
            throw StartFailure(
                "\(directory) belongs to node \(format.nodeID), not to \(nodeID): give --node-id \(format.nodeID), or another --data-dir"
            )
        }
        return format
    }

    /// - Returns: the files and folders that only exist together with a `FORMAT`.
    static func namesOfData(in image: FileDirectoryImage) throws(DiskReadFailure) -> [String] {
        var names = try image.names(in: "").filter { [MetaFile.path, PeersFile.path].contains($0) }
        for folder in [SegmentedLog.directory, SnapshotFile.directory] where try !image.names(in: folder).isEmpty {
            names.append(folder)
        }
        return names
    }

    private func reading<Answer>(
        _ read: (FileDirectoryImage) throws(DiskReadFailure) -> Answer
    ) throws(StartFailure) -> Answer {
        try Result { () throws(DiskReadFailure) in try read(FileDirectoryImage(directory: directory)) }
            .mapError { StartFailure("\($0): check the disk and the permissions") }.get()
    }

    private func perform(_ operations: [DiskOperation]) throws(StartFailure) {
        try DiskFailure.atStart { () throws(DiskFailure) in
            _ = try DiskExecutor(directory: directory, keepsFilesOpen: false).perform(operations).get()
        }
    }
}
