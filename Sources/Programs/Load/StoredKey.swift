public import Bytes

/// A stored key whose name the load uses.
public struct StoredKey {
    public let number: Int
    public let revision: UInt64
    /// The number of the write; `nil` if the value is another program's.
    public let sequence: Int?

    /// Parses an entry of `GET /v1/kv`; `nil` for a key with another name.
    public init?(_ entry: JSONValue) {
        guard let object = entry.object, let number = object["key"]?.string.flatMap(LoadPlan.number(ofKey:)),
            let revision = object["revision"]?.uint64
        else { return nil }
        self.number = number
        self.revision = revision
        sequence = object["value"]?.string.flatMap(LoadPlan.sequence(ofValue:))
    }
}
