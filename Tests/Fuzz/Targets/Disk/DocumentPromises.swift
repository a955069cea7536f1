import DataFiles
import Raft

/// The promises of the small files of a data directory: what is accepted is what was written, byte by byte.
enum DocumentPromises {
    static func check(_ bytes: [UInt8]) throws {
        for document in [bytes, Seals.document(bytes)] {
            try checkHardState(document)
            // raft_meta fills a page, which chance alone would not find.
            try checkHardState(document.dropLast() + repeatElement(0x20, count: max(0, 4096 - document.count)) + [0x0A])
            try checkFormat(document)
            do throws(CorruptionError) {
                // discarded: the file is for people; that it was read at all is what matters
                _ = try PeersFile.decode(document)
            } catch {
                try promise(error.offset <= UInt64(document.count), "damage at \(error.offset)")
            }
        }
    }

    private static func checkHardState(_ bytes: [UInt8]) throws(BrokenPromise) {
        let state: HardState
        do throws(CorruptionError) {
            state = try MetaFile.decode(bytes)
        } catch {
            return try promise(error.path == MetaFile.path, "the damage is said to be in \(error.path)")
        }
        try promise(MetaFile.encode(state) == bytes, "a hard state that is spelled in two ways: \(state)")
    }

    private static func checkFormat(_ bytes: [UInt8]) throws(BrokenPromise) {
        let format: FormatFile
        do throws(FormatFile.Failure) {
            format = try FormatFile.decode(bytes)
        } catch {
            return try promise(!error.description.isEmpty, "a FORMAT is refused without a reason")
        }
        let again: FormatFile
        do throws(FormatFile.Failure) {
            again = try FormatFile.decode(format.encode())
        } catch {
            throw BrokenPromise("a FORMAT that was read is written so that it cannot be: \(error)")
        }
        try promise(again == format, "a FORMAT changes when it is written again")
    }
}
