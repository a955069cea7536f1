import HTTP
import StateMachine

extension ClusterExport {
    /// The most heaps that are looked up together.
    private static let lookups: Int = 100

    /// Adds the selected heaps. It follows ``run()``, which finds those that steps name.
    /// - Parameter download: throws ``HeapFailure`` if the export can continue without that heap.
    public func exportHeaps(_ download: HeapSource) throws {
        var found: [[UInt8]: HeapRecord] = try listHeaps()
        let named: [[UInt8]] = heaps.named.filter { found[$0] == nil }.sorted { $0.lexicographicallyPrecedes($1) }
        for start in stride(from: 0, to: named.count, by: Self.lookups) {
            let names: ArraySlice<[UInt8]> = named[start...].prefix(Self.lookups)
            let responses: [HTTPClientResponse] = try cluster.send(names.flatMap(FoundHeap.requests))
            for (place, name) in names.enumerated() {
                found[name] = try record(of: name, Array(responses[2 * place..<2 * place + 2]))
            }
        }
        for record in writer.ordered(Array(found.values)) { try export(record, download) }
    }

    func noteHeaps(of step: Fields) throws {
        if !hasCheckedHeapAccess, selection.includes(heap: selection.prefix) {
            hasCheckedHeapAccess = true
            // The cluster narrows a list to the token's rules without an error, but rejects the read of a single heap.
            heaps.seesWholePrefix =
                try cluster.send(FoundHeap.requests(for: selection.prefix + "?".utf8)[0]).status == .ok
        }
        try heaps.note(step)
    }

    private func listHeaps() throws -> [[UInt8]: HeapRecord] {
        guard selection.includes(heap: selection.prefix), selection.prefix.count <= Name.maximumCount else {
            return [:]
        }
        var found: [[UInt8]: HeapRecord] = [:]
        do {
            // The first list has the heaps with tags, and the second those with contents.
            for filter in ["", "&contents=true"] {
                try cluster.forEachPage(of: "/v1/heaps?prefix=\(selection.prefix.percentEncoded)\(filter)", .results) {
                    for record in try $0.items.map({ try HeapRecord($0, typeField: .type) }) {
                        found[record.name] = record
                    }
                }
            }
        } catch let failure as ExportFailure
            where failure.isDenial && (selection.includesSessions || selection.includesKeys)
        {
            // A token for conversations and keys needs no right to heaps, unless a step names one.
        }
        return found
    }

    /// - Returns: `nil` if the heap does not exist, or cannot be read.
    private func record(of name: [UInt8], _ responses: [HTTPClientResponse]) throws -> HeapRecord? {
        do {
            let record: HeapRecord = try FoundHeap(name, responses).record
            return record.hasContents || !record.tags.isEmpty ? record : nil
        } catch let failure as ExportFailure where failure.isDenial {
            writer.omit(HeapRecord(name: name), because: failure.reason)
            return nil
        }
    }

    private func export(_ heap: HeapRecord, _ download: HeapSource, attempt: Int = 1) throws {
        do {
            try writer.add(heap, from: download)
        } catch let failure as HeapFailure {
            guard let current = try record(of: heap.name, try cluster.send(FoundHeap.requests(for: heap.name))) else {
                return
            }
            guard attempt < Self.maximumAttempts else { return writer.omit(heap, because: failure.reason) }
            try export(current, download, attempt: attempt + 1)
        }
    }
}
