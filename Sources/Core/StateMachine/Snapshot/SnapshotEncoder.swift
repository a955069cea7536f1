import Bytes
import Raft

/// Writes a whole state as bytes, a frame of about a MiB at a time. The same state makes the same bytes on every node.
public struct SnapshotEncoder: Sendable {
    /// The number of bytes it has made; final once `next` has returned `nil`.
    public private(set) var size: UInt64 = 0

    private enum Step: Sendable {
        case head
        /// The parts that are left, none or more.
        case parts(ArraySlice<StateMachine.Part>)
        case done
    }

    private let state: StateMachine
    private var crc = CRC32C()
    private var step = Step.head
    /// The place in the part that comes next.
    private var cursor = SnapshotCursor()

    public init(_ state: StateMachine) { self.state = state }

    /// CRC-32C of all bytes it has made; final once `next` has returned `nil`.
    public var checksum: UInt32 { crc.value }

    /// True once `next` has returned the end frame.
    public var isFinished: Bool { if case .done = step { true } else { false } }

    /// The next bytes; `nil` at the end.
    /// - Complexity: O(bytes), at most those of a frame: a MiB and an item.
    public mutating func next() -> [UInt8]? {
        guard let bytes = nextFrame() else { return nil }
        size += UInt64(bytes.count)
        crc.update(bytes)
        return bytes
    }

    private mutating func nextFrame() -> [UInt8]? {
        switch step {
        case .head:
            step = .parts(StateMachine.Part.allCases[...])
            return prologue + frame(SnapshotFormat.head) { state.encodeHead(into: &$0) }
        case .parts(var parts):
            while let part = parts.first {
                var isOver = false
                let frame = frame(part.rawValue) { isOver = state.encode(part, from: &cursor, into: &$0) }
                if isOver {
                    parts.removeFirst()
                    cursor = SnapshotCursor()
                    step = .parts(parts)
                }
                if frame.count > SnapshotFormat.frameHeaderSize + 1 { return frame }
            }
            step = .done
            return frame(SnapshotFormat.end) { writer in
                writer.append(size)
                writer.append(crc.value)
                let hash = state.hash
                writer.append(hash.high)
                writer.append(hash.low)
            }
        case .done: return nil
        }
    }

    private var prologue: [UInt8] {
        var writer = ByteWriter(reserving: SnapshotFormat.prologueSize)
        writer.append(bytes: SnapshotFormat.magic)
        writer.append(SnapshotFormat.version(for: state.diskFormat))
        return writer.bytes
    }

    /// A frame of the items that `encode` writes.
    private func frame(_ kind: UInt8, _ encode: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter(reserving: SnapshotFormat.frameHeaderSize + 64)
        writer.append(0 as UInt64)
        writer.append(kind)
        encode(&writer)
        invariant(
            writer.count - SnapshotFormat.frameHeaderSize <= Int(UInt32.max), "a frame of \(writer.count) bytes")
        let length = UInt32(writer.count - SnapshotFormat.frameHeaderSize)
        writer.overwrite(length, at: 0)
        let checksum = SnapshotFormat.checksum(
            length: length, content: writer.bytes[SnapshotFormat.frameHeaderSize...])
        writer.overwrite(checksum, at: 4)
        return writer.bytes
    }
}
