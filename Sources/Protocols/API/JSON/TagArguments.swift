public import Bytes
public import StateMachine

/// Parses heap tags from a JSON object of strings. In changes, `null` removes a tag.
public enum TagArguments {
    /// The tags of the member `tags`, ascending by key.
    static func tags(_ value: JSONValue) throws(ArgumentFailure) -> [HeapTag] {
        guard let object = value.object else { throw ArgumentFailure("tags", "must be an object with string values") }
        return try tags(object)
    }

    /// The tags of an object, ascending by key.
    /// - Throws: for an invalid tag, or more than a heap may have.
    public static func tags(_ object: JSONObject) throws(ArgumentFailure) -> [HeapTag] {
        var tags: [HeapTag] = []
        for change in try changes(object) {
            guard let value = change.value else {
                throw ArgumentFailure(
                    String(decoding: change.key, as: UTF8.self), "is null; only a merge can remove tags")
            }
            tags.append(HeapTag(key: change.key, value: value))
        }
        guard HeapTag.areWithinLimits(tags) else { throw ArgumentFailure("tags", TagArguments.tooMany) }
        return tags
    }

    /// The changes in an object, ascending by key.
    public static func changes(_ object: JSONObject) throws(ArgumentFailure) -> [TagChange] {
        try checkChangeCount(object.members.count, of: "tags")
        var changes: [TagChange] = []
        for member in object.members {
            let key = Array(member.key.utf8)
            guard member.value.isNull || member.value.string != nil else {
                throw ArgumentFailure(member.key, "must be a string: tag keys and values are strings")
            }
            let value = member.value.string.map { Array($0.utf8) }
            if let refusal = HeapTag.refusal(key: key, value: value) { throw ArgumentFailure(member.key, refusal) }
            changes.append(TagChange(key: key, value: value))
        }
        return changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// The most tags that one request sets or removes: 16 times what a heap may have.
    private static let maximumChanges: Int = 16 * HeapTag.maximumCount

    /// - Parameter argument: the name of the argument that lists the tags.
    public static func checkChangeCount(_ count: Int, of argument: String) throws(ArgumentFailure) {
        guard count > maximumChanges else { return }
        throw ArgumentFailure(argument, "has \(count) tags, and the limit for one request is \(maximumChanges)")
    }

    public static let tooMany = """
        would exceed the tag limit of a heap: at most \(HeapTag.maximumCount) tags, of \(HeapTag.maximumBytes) bytes \
        in total
        """
}
