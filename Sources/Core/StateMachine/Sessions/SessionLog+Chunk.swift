import Bytes

extension SessionLog {
    /// A run of entries, their bytes side by side: a log of a million entries has a few thousand of these.
    ///
    /// Unchecked: a chunk is written only by the log that alone refers to it, and only read once it is shared.
    final class Chunk: @unchecked Sendable {
        private static let maximumCount: UInt64 = 256
        /// The size that they have on average, if their entries are not too small.
        static let usualBytes: UInt64 = 64 << 10

        /// True if an entry is the last of its chunk. It depends on nothing else, so that logs with the same entries have the same chunks, however they came
        /// to be: drawn from its index, with a probability that grows with its size.
        private static func isLast(_ index: UInt64, byteCount: Int) -> Bool {
            if (index + 1).isMultiple(of: maximumCount) { return true }
            // The mixing step of SplitMix64 (Steele, Lea and Flood, 2014).
            var draw = (index + 1) &* 0x9E37_79B9_7F4A_7C15
            draw = (draw ^ draw >> 30) &* 0xBF58_476D_1CE4_E5B9
            draw = (draw ^ draw >> 27) &* 0x94D0_49BB_1331_11EB
            return (draw ^ draw >> 31) % usualBytes < UInt64(byteCount)
        }

        let first: UInt64
        private var entries: PackedEntries
        var hash: StateHash
        /// True if it takes no more entries.
        private(set) var isClosed = false

        init(first: UInt64) {
            self.first = first
            entries = PackedEntries()
            hash = .zero
        }

        private init(copying chunk: Chunk) {
            first = chunk.first
            entries = chunk.entries
            hash = chunk.hash
            isClosed = chunk.isClosed
        }

        var next: UInt64 { first + UInt64(entries.count) }
        /// Names its contents.
        var key: [UInt8] {
            var writer = ByteWriter(reserving: 32)
            for word in [first, next, hash.high, hash.low] { writer.append(word.byteSwapped) }
            return writer.bytes
        }
        /// About how many bytes its entries take.
        var byteCount: Int { entries.byteCount + entries.count * SessionLog.entryOverhead }

        func copy() -> Chunk { Chunk(copying: self) }

        /// - Complexity: O(bytes).
        func hasEntries(of other: Chunk) -> Bool { first == other.first && entries.elementsEqual(other.entries) }

        /// See ``PackedEntries/append(count:following:_:)``.
        /// - Returns: the hash of the entry.
        @discardableResult
        func append(count: Int, following: Int = 0, _ write: (inout ByteOutput) -> Void) -> StateHash {
            let index = next
            entries.append(count: count, following: following, write)
            let added = StateHash.sessionEntry(self[index], index: index)
            hash += added
            isClosed = Chunk.isLast(index, byteCount: count)
            if isClosed { releaseSpareCapacity() }
            return added
        }

        func releaseSpareCapacity() { entries.releaseSpareCapacity() }

        /// The bytes of an entry.
        subscript(index: UInt64) -> ArraySlice<UInt8> { entries[Int(index - first)] }

        /// A chunk of some of the entries.
        func slice(_ indexes: Range<UInt64>) -> Chunk {
            let slice = Chunk(first: indexes.lowerBound)
            for index in indexes {
                let encoded = self[index]
                slice.append(count: encoded.count) { $0.append(encoded.span) }
            }
            return slice
        }
    }
}
