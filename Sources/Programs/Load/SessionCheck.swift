public import Bytes

/// Compares one node's session logs and heap tags with the appends of a run.
public struct SessionCheck {
    private let workload: SessionWorkload
    /// The index at which the node has each append, by sequence number.
    private var indexes: [UInt64?]
    private var isTagged: [Bool]
    private var duplicates = Discrepancies()

    public init(_ workload: SessionWorkload) {
        self.workload = workload
        indexes = Array(repeating: nil, count: workload.ledger.appends.count)
        isTagged = Array(repeating: false, count: indexes.count)
    }

    /// Takes a page of a log's entries. An altered entry, or one in the wrong log, counts as missing.
    public mutating func add(entries: [JSONValue], ofLog log: Int) {
        for entry in entries.compactMap(\.object) {
            guard let index = entry["index"]?.uint64,
                let sequence = entry["output_heap"]?.string.flatMap(workload.run.sequence(ofHeap:)),
                indexes.indices.contains(sequence), sequence % workload.ledger.logCount == log,
                entry["code"]?.string?.utf8.elementsEqual(workload.plan.value(sequence)) == true
            else { continue }
            if let first = indexes[sequence] {
                let example = "\(name(of: sequence)) is at index \(first), and again at \(index)"
                duplicates.record(.duplicated, example)
            } else {
                indexes[sequence] = index
            }
        }
    }

    /// Takes a page of the run's heaps.
    public mutating func add(heaps: [JSONValue]) {
        for heap in heaps.compactMap(\.object) {
            guard let sequence = workload.run.sequence(ofTagged: heap), isTagged.indices.contains(sequence) else {
                continue
            }
            let log = workload.run.log(sequence % workload.ledger.logCount)
            isTagged[sequence] = heap["tags"]?.object?["session"]?.string == log
        }
    }

    /// The result after all pages. An append without an acknowledgment may be absent.
    public var discrepancies: Discrepancies {
        var all = duplicates
        for (sequence, append) in workload.ledger.appends.enumerated() {
            guard let acknowledged = append.index else { continue }
            guard let index = indexes[sequence] else {
                all.record(.missing, "\(name(of: sequence)) was acknowledged at index \(acknowledged), but is absent")
                continue
            }
            if index != acknowledged {
                all.record(.reordered, "\(name(of: sequence)) was acknowledged at index \(acknowledged), not \(index)")
            } else if index < append.lowestIndex {
                all.record(.reordered, "\(name(of: sequence)) precedes one that was acknowledged before it was sent")
            }
            if !isTagged[sequence] { all.record(.missing, "the heap \(workload.run.heap(sequence)) lacks its tags") }
        }
        return all
    }

    private func name(of sequence: Int) -> String {
        "step \(sequence) of \(workload.run.log(sequence % workload.ledger.logCount))"
    }
}
