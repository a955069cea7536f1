import Bytes
import StateMachine

extension BackupState {
    /// The field `backups` of `/v1/cluster`.
    /// - Parameter now: Unix time in milliseconds.
    func document(now: UInt64) -> JSONValue {
        var document = JSONObject()
        document["last"] = last.map(\.document) ?? .null
        document["interval"] = schedule.map { JSONValue($0.interval / 1000) } ?? .null
        document["overdue"] = .bool(schedule?.isOverdue(at: now) ?? false)
        document["running"] = JSONValue(UInt64(holds.count))
        return .object(document)
    }
}

extension BackupState.Record {
    fileprivate var document: JSONValue {
        var document = JSONObject()
        document["time"] = .string(UTCTime.text(milliseconds: startedAt))
        document["revision"] = JSONValue(revision)
        document["size"] = JSONValue(size)
        document["location"] = .string(location)
        return .object(document)
    }
}
