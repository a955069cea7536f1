import Glibc
import Synchronization

/// Aligned memory for direct writes, within a huge page: docs/internals/storage.md#direct-writes.
///
/// Unchecked: its executor uses it under a lock.
final class BlockBuffer: @unchecked Sendable {
    /// In bytes. A node's three buffers share one huge page.
    static let capacity: Int = 512 << 10
    private static let hugePageSize: Int = 2 << 20
    private static let unused = Mutex<[UnsafeMutableRawBufferPointer]>([])

    private let memory: UnsafeMutableRawBufferPointer

    init() {
        memory = Self.unused.withLock { unused in
            if unused.isEmpty { unused = Self.partsOfNewPage() }
            return unused.removeLast()
        }
    }

    deinit { Self.unused.withLock { $0.append(memory) } }

    /// - Returns: the three parts in a row, valid until the next call.
    func fill(_ first: [UInt8], _ second: ArraySlice<UInt8>, zeros: Int) -> UnsafeRawBufferPointer {
        let end: Int = first.count + second.count
        memory.copyBytes(from: first)
        second.withUnsafeBytes {
            UnsafeMutableRawBufferPointer(rebasing: memory[first.count..<end]).copyMemory(from: $0)
        }
        memory[end..<end + zeros].initializeMemory(as: UInt8.self, repeating: 0)
        return UnsafeRawBufferPointer(rebasing: memory[..<(end + zeros)])
    }

    private static func partsOfNewPage() -> [UnsafeMutableRawBufferPointer] {
        let page = UnsafeMutableRawPointer.allocate(byteCount: hugePageSize, alignment: hugePageSize)
        // discarded: small pages are only slower
        _ = madvise(page, hugePageSize, MADV_HUGEPAGE)
        return stride(from: 0, to: hugePageSize, by: capacity).map { .init(start: page + $0, count: capacity) }
    }
}
