import Raft
import StateMachine

/// Some bytes of a heap that are gathered for one answer.
final class Excerpt {
    let request: ClientRequest.ID
    fileprivate let heap: HeapAnswer.Heap
    fileprivate var rest: ArraySlice<Manifest.Extent>
    fileprivate var bytes: [UInt8] = []

    fileprivate init(_ range: Range<UInt64>, of heap: HeapAnswer.Heap, for request: ClientRequest.ID) {
        self.request = request
        self.heap = heap
        rest = heap.contents?.manifest.extents(of: range)[...] ?? []
    }
}

extension Replica {
    /// Answers `Query.excerpt` by the present state.
    func startExcerpt(_ query: ExcerptQuery, for request: ClientRequest.ID) {
        let heap = stateMachine.heap(query.heap)
        let isLeftOut = query.isWholeOrNothing && heap.contents?.manifest.size ?? 0 > query.range.upperBound
        contents.excerpts.append(Excerpt(isLeftOut ? 0..<0 : query.range, of: heap, for: request))
        contents.wake()
    }

    func add(_ chunk: [UInt8], to excerpt: Excerpt) {
        excerpt.bytes += chunk[excerpt.rest.removeFirst().range.clamped(to: chunk.indices)]
        contents.excerpts.append(excerpt)
    }

    /// Goes on with those that wait for no chunk.
    func driveExcerpts(now: Instant) {
        while !contents.excerpts.isEmpty {
            let excerpt = contents.excerpts.removeFirst()
            if let next = excerpt.rest.first {
                fetch(next.chunk.id, for: .excerpt(excerpt), now: now)
            } else {
                answer(.excerpt(excerpt.bytes, of: excerpt.heap), to: excerpt.request)
            }
        }
    }
}
