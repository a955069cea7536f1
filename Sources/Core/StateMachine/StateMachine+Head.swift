import Bytes
import Raft

// The head of a snapshot: cluster id 16, index 8, term 8, last timestamp 8, clock 8 + 8, index of the configuration 8, floor of the history of
// keys 8, of that of session logs and heaps 8, configuration (length, bytes of `ConfigurationCodec`), comparison (`CorruptionCheck`), and the
// numbers of items of all parts, each a varint.
extension StateMachine {
    func encodeHead(into writer: inout ByteWriter) {
        writer.append(configuration.clusterID)
        writer.append(position.index)
        writer.append(position.term)
        writer.append(lastTimestamp)
        writer.append(clock.now)
        writer.append(clock.last)
        writer.append(configurationIndex)
        writer.append(history.keys.floor)
        writer.append(history.resources.floor)
        writer.appendLengthPrefixed(ConfigurationCodec.encode(configuration))
        comparison.encode(into: &writer)
        for count in itemCounts { writer.appendVarint(UInt64(count)) }
    }

    /// Reads the head into an empty state.
    /// - Returns: the numbers of items that follow.
    mutating func restoreHead(from reader: inout ByteReader) throws(ByteReader.Failure) -> [Int] {
        let clusterID = try reader.readRandomID()
        position = LogPosition(index: try reader.readUInt64(), term: try reader.readUInt64())
        lastTimestamp = try reader.readUInt64()
        clock = LogClock(now: try reader.readUInt64(), last: try reader.readUInt64())
        configurationIndex = try reader.readUInt64()
        let floors = (keys: try reader.readUInt64(), resources: try reader.readUInt64())
        let encoded = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
        do {
            configuration = try ConfigurationCodec.decode(encoded)
        } catch {
            throw .malformed("the configuration: \(error)")
        }
        comparison = try CorruptionCheck(reading: &reader)
        var counts: [Int] = []
        for _ in itemCounts {
            let count = try reader.readVarint()
            counts.append(Int(clamping: count))
        }
        guard configuration.clusterID == clusterID else { throw .malformed("the configuration is another cluster's") }
        try checkHead()
        for floor in [floors.keys, floors.resources] where floor < 1 || floor - 1 > position.index {
            throw .malformed("the history of a state at \(position) begins at \(floor)")
        }
        history.restart(keysFrom: floors.keys, resourcesFrom: floors.resources)
        return counts
    }

    private func checkHead() throws(ByteReader.Failure) {
        guard position.index <= LogPosition.maximumIndex, position.term <= LogPosition.maximumTerm else {
            throw .malformed("a state at \(position), which no cluster reaches")
        }
        guard configurationIndex <= position.index else {
            throw .malformed("the configuration of index \(configurationIndex) is after \(position)")
        }
        guard comparison.index <= position.index else {
            throw .malformed("the comparison at \(comparison.index) is after \(position)")
        }
        guard clock.now / LogClock.maximumStep <= position.index, clock.now <= .max >> 1 else {
            throw .malformed("\(clock.now) ms cannot have passed in \(position.index) entries")
        }
    }
}
