/// The differences between the acknowledged writes and the data of the nodes.
public struct Discrepancies {
    public enum Kind: String, CaseIterable, Sendable {
        case missing
        case duplicated
        case reordered
    }

    private static let maximumExamples: Int = 5

    /// The first few, for the report.
    public private(set) var examples: [String] = []
    private var counts: [Kind: Int] = [:]

    public init() {}

    public var isEmpty: Bool { counts.isEmpty }

    public func count(of kind: Kind) -> Int { counts[kind] ?? 0 }

    /// Adds the discrepancies of one node.
    public mutating func add(_ other: Discrepancies, of nodeID: String) {
        counts.merge(other.counts, uniquingKeysWith: +)
        examples += other.examples.prefix(Self.maximumExamples - examples.count).map { "\(nodeID): \($0)" }
    }

    mutating func record(_ kind: Kind, _ example: @autoclosure () -> String) {
        counts[kind, default: 0] += 1
        if examples.count < Self.maximumExamples { examples.append(example()) }
    }
}
