import Bytes
import Etcd
import EtcdImport
import StateMachine

func protobuf(_ fields: KeyValuePairs<UInt64, Any>) -> [UInt8] {
    var writer = ByteWriter()
    for (field, value) in fields {
        writer.appendVarint(field << 3 | (value is Int ? 0 : 2))
        if let number = value as? Int { writer.appendVarint(UInt64(truncatingIfNeeded: number)) }
        if let bytes = value as? [UInt8] { writer.appendLengthPrefixed(bytes) }
    }
    return writer.bytes
}

/// Writes records as etcd does, and remembers the events that a watcher would have received.
struct EtcdModel {
    var buckets: [String: [Pair]] = ["key": [], "meta": [], "lease": [], "auth": [], "alarm": []]
    private(set) var revision: Int64 = 1
    private(set) var events: [WatchEvent] = []
    private var keys: [String: KeyValue] = [:]

    static func name(_ main: Int64, _ sub: Int = 0) -> [UInt8] {
        KeyOrder.key(of: UInt64(main)) + Array("_".utf8) + KeyOrder.key(of: UInt64(sub))
    }

    /// One revision. A value of `nil` deletes.
    mutating func write(_ changes: KeyValuePairs<String, String?>, lease: Int64 = 0) {
        revision += 1
        for (sub, (key, value)) in changes.enumerated() {
            var event = WatchEvent()
            event.prevKV = keys[key]
            var record = KeyValue.with { $0.key = Array(key.utf8) }
            if let value {
                record.value = Array(value.utf8)
                record.createRevision = keys[key]?.createRevision ?? revision
                record.modRevision = revision
                record.version = (keys[key]?.version ?? 0) + 1
                record.lease = lease
            }
            let name = Self.name(revision, sub) + (value == nil ? Array("t".utf8) : [])
            buckets["key"]?.append((name, Encoding.protobuf.encode(record)))
            keys[key] = value == nil ? nil : record
            record.modRevision = revision
            event.type = value == nil ? .delete : .put
            event.kv = record
            events.append(event)
        }
    }

    mutating func grant(_ id: Int, seconds: Int) {
        buckets["lease"]?.append((KeyOrder.key(of: UInt64(truncatingIfNeeded: id)), protobuf([1: id, 2: seconds])))
    }

    /// Compacts at the current revision. An unfinished compaction has removed nothing yet.
    mutating func compact(isFinished: Bool = true) {
        buckets["meta"] = [(Array("scheduledCompactRev".utf8), Self.name(revision))]
        guard isFinished else { return }
        buckets["meta"]?.append((Array("finishedCompactRev".utf8), Self.name(revision)))
        let current = Set(keys.values.map { Encoding.protobuf.encode($0) })
        buckets["key"]?.removeAll { !current.contains($0.value) }
    }

    var file: [UInt8] { BoltWriter().file([(1, buckets)]) }

    /// Three levels of pages, an overflow page, inline buckets, a compaction and later history.
    static var sample: EtcdModel {
        var model = EtcdModel()
        model.grant(7, seconds: 60)
        model.grant(-2, seconds: 5)
        model.write(["old": "1", "gone": "1"])
        model.write(["gone": nil])
        model.compact()
        model.write(["a": "1", "b": String(repeating: "b", count: 600)], lease: 7)
        for value in 2...6 { model.write(["a": "\(value)"], lease: -2) }
        model.write(["b": nil, "old": "2"])
        model.write(["b": "again"])
        return model
    }
}

func database(_ file: [UInt8]) throws -> EtcdDatabase {
    try EtcdDatabase(try BoltFile(size: file.count) { Array(file.dropFirst($0).prefix($1)) })
}

func imported(_ file: [UInt8], _ change: (inout ImportSettings) -> Void = { _ in }) throws -> ImportedStore {
    var settings = ImportSettings()
    change(&settings)
    return try ImportedStore(try database(file), settings: settings)
}

extension ImportedStore {
    /// All events that the history has, with their previous values.
    var events: [WatchEvent] {
        var watch = WatchCreateRequest()
        watch.key = [0]
        watch.rangeEnd = [0]
        watch.prevKV = true
        return state.keyspace.events(of: watch, from: state.keyspace.eventFloor)?.events ?? []
    }
}
