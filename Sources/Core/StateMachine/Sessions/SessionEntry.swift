import Bytes

/// A step of an agent: the code that ran, the heap snapshot that it ran on, and the one that it left. Or a message, which
/// released clients read as a step with empty code and an empty output heap.
public struct SessionEntry: Sendable, Equatable {
    /// The heap that the code ran on; `nil` for a fresh one. A ``Name``, as the next two.
    public let inputHeap: [UInt8]?
    /// The heap that it left.
    public let outputHeap: [UInt8]
    /// The file system that it left; `nil` when it has none.
    public let outputFS: [UInt8]?
    /// UTF-8, of any length.
    public let code: ArraySlice<UInt8>
    /// More that is to be kept of the step, such as its status and its cost: a JSON object, as text.
    public private(set) var meta: ArraySlice<UInt8>?
    /// `nil` for a step.
    public private(set) var message: SessionMessage?

    public init(_ message: SessionMessage) {
        self.init(inputHeap: nil, outputHeap: [], outputFS: nil, code: [])
        self.message = message
    }

    public init(inputHeap: [UInt8]?, outputHeap: [UInt8], outputFS: [UInt8]?, code: [UInt8], meta: [UInt8]? = nil) {
        self.inputHeap = inputHeap
        self.outputHeap = outputHeap
        self.outputFS = outputFS
        self.code = code[...]
        self.meta = meta?[...]
    }

    /// All texts together, in bytes.
    public var byteCount: Int {
        if let message { return message.byteCount }
        return (inputHeap?.count ?? 0) + outputHeap.count + (outputFS?.count ?? 0) + code.count + (meta?.count ?? 0)
    }
}

// The bytes of an entry of a session log. Integers are little-endian; a length is a varint.
//
//     input heap     u8 (0: none), then length and bytes if it is 1
//     output heap    length, bytes
//     output fs      as the input heap
//     code           length, bytes
//
// In a log and in a snapshot the time of the entry stands before it (u64, Unix milliseconds), and its meta behind it (length, bytes) if there is
// any: the end tells. In a command see SessionCommand.swift. For a message see SessionMessage.swift.

extension SessionEntry {
    func encode(into writer: inout ByteWriter) {
        inputHeap.encode(into: &writer)
        writer.appendLengthPrefixed(outputHeap)
        outputFS.encode(into: &writer)
        writer.appendLengthPrefixed(code)
    }

    /// Reads all but the meta.
    init(reading reader: inout ByteReader, validates: Bool = true) throws(ByteReader.Failure) {
        inputHeap = try reader.readOptionalName()
        outputHeap = try reader.readName()
        outputFS = try reader.readOptionalName()
        code = try reader.readText("the code", validates: validates)
    }

    /// Reads the meta, which entries without one have no place for.
    mutating func readMeta(from reader: inout ByteReader, validates: Bool = true) throws(ByteReader.Failure) {
        meta = try reader.readText("the meta of an entry", validates: validates)
    }

    /// The bytes that it adds to the size of a log.
    var storedSize: Int { encode(timestamp: 0).count + SessionLog.entryOverhead }

    /// The entry as a log keeps it.
    func encode(timestamp: UInt64) -> [UInt8] {
        if let message { return message.encode(timestamp: timestamp) }
        var writer = ByteWriter(reserving: 32 + byteCount)
        writer.append(timestamp)
        encode(into: &writer)
        if let meta { writer.appendLengthPrefixed(meta) }
        return writer.bytes
    }
}

extension SessionSummary.Latest {
    /// Reads the beginning of an entry as a log keeps it.
    init(ofEncoded bytes: ArraySlice<UInt8>) {
        do throws(ByteReader.Failure) {
            var reader = ByteReader(bytes)
            timestamp = try reader.readUInt64()
            if reader.isAtMessage {
                outputHeap = []
            } else {
                _ = try reader.readOptionalName()  // discarded: the heap that it ran on
                outputHeap = try reader.readName()
            }
        } catch {
            invariantFailure("an entry of a session log was kept and is none: \(error)")
        }
    }
}
