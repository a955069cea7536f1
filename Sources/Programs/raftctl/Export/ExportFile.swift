import Backups
import Bytes
import Console
import Export
import Glibc
import Storage

/// The output of `raftctl export`: a new file, or standard output.
final class ExportFile: ExportOutput {
    /// `nil` for standard output.
    private let file: NewFile?
    private var spool: (folder: StagingFolder, file: FileSink)?
    private var shared: (folder: StagingFolder, file: FileSink)?
    private var sharedSize: UInt64 = 0
    private var size: UInt64 = 0

    init(_ path: String) throws { file = path == "-" ? nil : try NewFile(StandardIO.resolved(path)) }

    deinit { file?.discard() }

    func write(_ bytes: [UInt8]) throws {
        // On a terminal, progress would mix with the data.
        let showsProgress = file != nil || isatty(STDOUT_FILENO) == 0
        if !showsProgress { StandardIO.endProgress() }
        try (file ?? StandardOutputSink() as any ByteSink).append(bytes)
        size += UInt64(bytes.count)
        if showsProgress { StandardIO.progress("\(Printable.size(size)) exported") }
    }

    func spool(_ bytes: [UInt8]) throws {
        if spool == nil {
            let folder = try StagingFolder.temporary()
            spool = (folder, try FileSink(folder.newPath()))
        }
        try spool?.file.append(bytes)
    }

    func endSpool(isKept: Bool) throws {
        defer { spool = nil }
        guard isKept, let spool else { return }
        try spool.file.flush()
        let source = try FileSource(spool.file.path)
        while let piece = try source.next() { try write(piece) }
        withExtendedLifetime(spool) {}
    }

    func store(_ bytes: [UInt8]) throws -> Range<UInt64> {
        if shared == nil {
            let folder = try StagingFolder.temporary()
            shared = (folder, try FileSink(folder.newPath()))
        }
        try shared?.file.append(bytes)
        defer { sharedSize += UInt64(bytes.count) }
        return sharedSize..<sharedSize + UInt64(bytes.count)
    }

    func load(_ range: Range<UInt64>) throws -> [UInt8] {
        guard let path = shared?.file.path else { invariantFailure("a range is loaded before it was stored") }
        let file = try OpenFile(path, fullPath: path, flags: O_RDONLY)
        let bytes = try FileReader.bytes(of: file, offset: range.lowerBound, count: range.count, path: path)
        guard bytes.count == range.count else {
            throw ToolFailure("the temporary file \(path) was truncated: export again")
        }
        return bytes
    }

    func warn(_ message: String) {
        StandardIO.endProgress()
        Console.complain(message)
    }

    /// Makes the output durable, and gives a file its name.
    func finish() throws {
        if let file { try file.finish() } else { try StandardOutputSink.sync() }
        StandardIO.endProgress()
    }
}
