/// Files that are replaced as a whole: a reader finds the old contents or the new ones, never a mixture.
public enum ReplacedFile {
    public static let suffix = ".tmp"

    /// Durable once all of it is done, in order.
    public static func replace(_ path: String, with bytes: [UInt8]) -> [DiskOperation] {
        let temporary = path + suffix
        return [
            .create(path: temporary),
            .write(path: temporary, offset: 0, bytes: bytes),
            .sync(path: temporary),
            .rename(from: temporary, to: path),
            .syncDirectory(path: ""),
        ]
    }

    /// The contents of a small file, or `nil` when there is none.
    public static func contents(of path: String, in image: some DirectoryImage) throws(DiskReadFailure) -> [UInt8]? {
        guard let size = try image.size(of: path) else { return nil }
        return try image.read(path, offset: 0, count: Int(size))
    }
}
