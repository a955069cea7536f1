import Bytes
public import StateMachine

extension BackupState {
    /// The field `backups` of `/v1/cluster`.
    /// - Parameter now: Unix time in milliseconds.
    func document(now: UInt64) -> JSONValue {
        var document = JSONObject()
        document["last"] = last.map(\.document) ?? .null
        document["interval"] = schedule.map { JSONValue($0.interval / 1000) } ?? .null
        document["overdue"] = .bool(schedule?.isOverdue(at: now) ?? false)
        document["running"] = JSONValue(UInt64(holds.count))
        document["continuous"] = shipping?.document(isLagging: shippingTrouble(now: now) != nil) ?? .null
        return .object(document)
    }

    /// As the shipper, or else the last backup, has reported it.
    public var conflictTrouble: Trouble? {
        (shipping?.latest.host ?? last?.location)?.hasSuffix(Self.conflictNote) == true ? .conflictingHistories : nil
    }

    /// - Parameter now: Unix time in milliseconds.
    public func shippingTrouble(now: UInt64) -> Trouble? {
        guard let shipping else { return nil }
        if shipping.isLagging(at: now) { return .backupLagging(since: shipping.shippedTime) }
        let lacksBackup: Bool = shipping.lacksBackup(at: now, longerThan: schedule?.interval ?? 3_600_000)
        return lacksBackup ? .logWithoutBackup(since: shipping.restorableTime) : nil
    }
}

extension Shipping {
    fileprivate func document(isLagging: Bool) -> JSONValue {
        let isRestorable: Bool = restorableRevision > 0
        return [
            "restorable_through": isRestorable ? .string(UTCTime.text(milliseconds: restorableTime)) : .null,
            "revision": isRestorable ? JSONValue(restorableRevision) : .null, "location": .string(latest.location),
            "host": .string(latest.host.withoutNote), "interval": JSONValue(latest.interval / 1000),
            "needs_backup": .bool(latest.neededBackup != nil), "lagging": .bool(isLagging),
        ]
    }
}

extension BackupState.Record {
    fileprivate var document: JSONValue {
        var document = JSONObject()
        document["time"] = .string(UTCTime.text(milliseconds: startedAt))
        document["revision"] = JSONValue(revision)
        document["size"] = JSONValue(size)
        document["location"] = .string(location.withoutNote)
        return .object(document)
    }
}

extension String {
    fileprivate var withoutNote: String {
        hasSuffix(BackupState.conflictNote) ? String(dropLast(BackupState.conflictNote.count)) : self
    }
}
