public import Raft

extension ReplacedFile {
    /// The operations that remove leftovers of interrupted replacements, and make the names found durable.
    /// Perform them before the first replacement of a run, once `FORMAT` was verified.
    public static func repairs(in image: some DirectoryImage) throws(DiskReadFailure) -> [DiskOperation] {
        let temporary = [MetaFile.path, PeersFile.path, FormatFile.path, ConflictsFile.path].map { $0 + suffix }
        let leftovers = try image.names(in: "").filter(temporary.contains)
        return leftovers.map { .remove(path: $0) } + [.syncDirectory(path: "")]
    }
}
