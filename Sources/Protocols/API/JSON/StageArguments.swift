import Bytes
import StateMachine

extension StageBatch {
    /// Reads the body of `POST /v1/sessions/NAME/stage`.
    init(_ object: JSONObject) throws(ArgumentFailure) {
        let arguments = try Arguments(object, allowed: ["id", "first_index", "offset", "append"])
        let stage = StageReference(id: try arguments.requiredName("id"), count: try arguments.index("offset") ?? 0)
        let firstIndex = try arguments.index("first_index") ?? 0
        guard firstIndex <= Self.maximumFirstIndex else {
            throw ArgumentFailure("first_index", "must be at most \(Self.maximumFirstIndex)")
        }
        var entries: [Entry] = []
        for (place, value) in try arguments.list("append", maximum: SessionWrite.maximumMessages).enumerated() {
            entries.append(try Entry(value, at: "append[\(place)]"))
        }
        self.init(to: stage, firstIndex: firstIndex, entries: entries)
    }
}

extension JSONValue {
    /// The end of the year 9999, which is the last of RFC 3339.
    private static let maximumTimestamp: UInt64 = 253_402_300_799_999

    /// Unix time in milliseconds; `nil` for null.
    func timestamp(named name: @autoclosure () -> String) throws(ArgumentFailure) -> UInt64? {
        guard !isNull else { return nil }
        guard let time = string.flatMap(UTCTime.milliseconds), time <= Self.maximumTimestamp else {
            throw ArgumentFailure(name(), "must be a time since 1970, such as 2026-01-02T03:04:05Z")
        }
        return time
    }
}

extension StageBatch.Entry {
    /// - Parameter place: names the value in errors.
    fileprivate init(_ value: JSONValue, at place: String) throws(ArgumentFailure) {
        let given = value.object?["timestamp"]
        let timestamp = try given?.timestamp(named: "\(place).timestamp")
        guard let object = value.object, object["data"] == nil, object["data_text"] == nil else {
            let message = try SessionMessage(value, at: place, otherMembers: given == nil ? 0 : 1)
            self.init(SessionEntry(message), timestamp: timestamp)
            return
        }
        do {
            let arguments = try Arguments(object, allowed: SessionEntry.stepMembers + ["timestamp"])
            self.init(try SessionEntry(step: arguments), timestamp: timestamp)
        } catch {
            throw ArgumentFailure(place, "has no `data`, and is not a step either: \(error)")
        }
    }
}

extension StageReference {
    /// Reads the member `staged` of a write.
    init(_ value: JSONValue) throws(ArgumentFailure) {
        guard let object = value.object, object.members.count == 2, let id = object["id"]?.string,
            let count = object["count"]?.wholeNumber
        else { throw ArgumentFailure("staged", #"must have "id" and "count", such as {"id":"s1","count":2500}"#) }
        self.init(id: try Arguments.checkedName(Array(id.utf8), "staged.id"), count: count)
    }
}
