public import Bytes

/// One run of the sessions workload. Its logs and heaps are under a random prefix, so it overwrites no other data.
public struct SessionRun: Equatable {
    /// The prefix of all runs.
    public static let commonPrefix: String = LoadPlan.prefix + "run-"

    /// The prefix of this run's logs and heaps.
    public let prefix: String

    public init(id: UInt64) { prefix = Self.commonPrefix + Hex.encode(id) + "/" }

    /// The run whose prefix the name has, if any.
    public init?(owning name: String) {
        guard let id = UInt64(name.dropFirst(Self.commonPrefix.count).prefix(16), radix: 16) else { return nil }
        self.init(id: id)
        guard name.hasPrefix(prefix) else { return nil }
    }

    public func log(_ number: Int) -> String { "\(prefix)log-\(number)" }

    /// The output heap of the step with this number.
    func heap(_ sequence: Int) -> String { "\(prefix)heap-\(sequence)" }

    /// True for an item of `GET /v1/sessions?detail=true` whose name and last step are this run's.
    public func owns(log item: JSONObject) -> Bool {
        guard let name = item["name"]?.string, let number = Self.number(endingIn: name), name == log(number),
            let head = item["latest"]?.object?["output_heap"]?.string
        else { return false }
        return sequence(ofHeap: head) != nil
    }

    /// The step that has tagged an item of `GET /v1/heaps`; `nil` unless its name and tags are this run's.
    public func sequence(ofTagged item: JSONObject) -> Int? {
        guard let sequence = item["heap"]?.string.flatMap(sequence(ofHeap:)), let tags = item["tags"]?.object,
            tags.members.count == 2, tags["step"]?.string == String(sequence),
            tags["session"]?.string?.hasPrefix(prefix) == true
        else { return nil }
        return sequence
    }

    /// The inverse of ``heap(_:)``; `nil` for any other name.
    func sequence(ofHeap name: String) -> Int? {
        Self.number(endingIn: name).flatMap { heap($0) == name ? $0 : nil }
    }

    private static func number(endingIn name: String) -> Int? {
        name.utf8.lastIndex(of: UInt8(ascii: "-")).flatMap { Int(name[$0...].dropFirst()) }
    }
}
