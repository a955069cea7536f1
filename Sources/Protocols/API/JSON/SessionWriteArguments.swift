import Bytes
public import StateMachine

extension SessionWrite {
    /// For an import, which sets a whole state. Applying this many takes about 70 ms, far below an election timeout.
    private static let maximumStagedStateChanges: Int = 50_000

    /// The range of a TTL, in seconds.
    public static let ttlSeconds: ClosedRange<UInt64> = 1...maximumTTL / 1000

    /// Reads all but the condition and the keys from a client's request.
    public init(_ arguments: Arguments) throws(ArgumentFailure) {
        self.init()
        truncation = try arguments.index("truncate")
        if let value = arguments.value("staged") { staged = try StageReference(value) }
        changedAt = try arguments.value("changed_at")?.timestamp(named: "changed_at")
        guard changedAt == nil || staged != nil else { throw ArgumentFailure("changed_at", "needs `staged`") }
        let appended = try arguments.list("append", maximum: Self.maximumMessages)
        messages.reserveCapacity(appended.count)
        for (place, value) in appended.enumerated() {
            messages.append(try SessionMessage(value, at: "append[\(place)]"))
        }
        let maximumNames: Int = staged == nil ? Self.maximumStateChanges : Self.maximumStagedStateChanges
        stateChanges = try Self.stateChanges(arguments, maximum: maximumNames)
        binds = try arguments.boolean("writer")
        closure = try Self.closure(arguments.value("close"))
        if arguments.contains("ttl") { ttl = try arguments.time("ttl", within: Self.ttlSeconds) ?? 0 }
    }

    private static func closure(_ value: JSONValue?) throws(ArgumentFailure) -> SessionClosure? {
        guard let value else { return nil }
        if let closes = value.bool { return closes ? SessionClosure() : nil }
        guard let object = value.object else {
            throw ArgumentFailure("close", #"must be true, or an object such as {"reason":"length"}"#)
        }
        let arguments = try Arguments(object, allowed: ["reason", "stopped"])
        return SessionClosure(
            reason: try arguments.name("reason"), isStopped: try arguments.boolean("stopped") ?? false)
    }

    private static func stateChanges(_ arguments: Arguments, maximum: Int) throws(ArgumentFailure)
        -> [SessionState.Change]
    {
        guard arguments.contains("set") || arguments.contains("unset") else { return [] }
        guard let members = (arguments.value("set") ?? [:]).object?.members else {
            throw ArgumentFailure("set", #"must be an object, such as {"title":"Trip"}"#)
        }
        let removed: [JSONValue] = try arguments.list("unset", maximum: maximum)
        guard members.count + removed.count <= maximum else {
            throw ArgumentFailure("set", "and `unset` exceed the limit of \(maximum) names in one write")
        }
        var changes: [SessionState.Change] = members.map { .init(name: Array($0.key.utf8), value: $0.value.encoded) }
        var unset: Set<[UInt8]> = []
        for value in removed {
            guard let name = value.string.map({ Array($0.utf8) }) else {
                throw ArgumentFailure("unset", "must be an array of strings")
            }
            if unset.insert(name).inserted { changes.append(SessionState.Change(name: name, value: nil)) }
        }
        for change in changes {
            guard change.name.count <= Name.maximumCount else {
                throw ArgumentFailure(
                    change.value == nil ? "unset" : "set",
                    "has a name of \(change.name.count) bytes; the limit is \(Name.maximumCount)")
            }
            guard change.value == nil || !unset.contains(change.name) else {
                throw ArgumentFailure(
                    "unset", "has `\(String(decoding: change.name, as: UTF8.self))`, which `set` has too")
            }
        }
        return changes.sorted { KeyOrder.precedes($0.name, $1.name) }
    }
}

extension SessionMessage {
    /// - Parameters:
    ///   - place: names the value in errors.
    ///   - otherMembers: the number of members that the caller has read.
    init(_ value: JSONValue, at place: @autoclosure () -> String, otherMembers: Int = 0) throws(ArgumentFailure) {
        let object = value.object ?? JSONObject()
        let (data, dataText, givenID) = (object["data"], object["data_text"], object["id"])
        guard (data == nil) != (dataText == nil), object.members.count - otherMembers == (givenID == nil ? 1 : 2) else {
            throw ArgumentFailure(
                place(), #"must have "data" or "data_text", and may have "id", such as {"data":{"role":"user"}}"#)
        }
        var id: [UInt8]?
        if let givenID, !givenID.isNull {
            guard let text = givenID.string else { throw ArgumentFailure("\(place()).id", "must be a string") }
            id = try Arguments.checkedName(Array(text.utf8), "\(place()).id")
        }
        if let data {
            self.init(id: id, data: data.encoded)
        } else if let text = dataText?.string {
            self.init(id: id, data: Array(text.utf8), isOpaque: true)
        } else {
            throw ArgumentFailure("\(place()).data_text", "must be a string that contains JSON text")
        }
    }
}

extension Arguments {
    func boolean(_ name: String) throws(ArgumentFailure) -> Bool? {
        guard let value = value(name) else { return nil }
        guard let flag = value.bool else { throw ArgumentFailure(name, "must be true or false") }
        return flag
    }

    /// The elements of an array; none if it is absent or `null`.
    func list(_ name: String, maximum: Int) throws(ArgumentFailure) -> [JSONValue] {
        guard let elements = (value(name) ?? []).array else { throw ArgumentFailure(name, "must be an array") }
        guard elements.count <= maximum else {
            throw ArgumentFailure(name, "has \(elements.count) elements; the limit is \(maximum) in one write")
        }
        return elements
    }
}
