import Bytes
import Raft
import StateMachine

/// Some bytes of a heap that are gathered for one answer.
final class Excerpt {
    fileprivate let request: ClientRequest.ID
    fileprivate let heap: HeapAnswer.Heap
    fileprivate var rest: ArraySlice<Manifest.Extent>
    fileprivate var bytes: [UInt8] = []

    fileprivate init(_ range: Range<UInt64>, of heap: HeapAnswer.Heap, for request: ClientRequest.ID) {
        self.request = request
        self.heap = heap
        rest = heap.contents?.manifest.extents(of: range)[...] ?? []
    }
}

struct Excerpts {
    /// The most that have a chunk in memory.
    static let maximumRunning = 16

    /// Those that are to ask for their next chunk, the begun ones first.
    fileprivate var waiting = FIFO<Excerpt>()
    fileprivate var running = 0
}

extension Replica {
    /// Answers `Query.excerpt` by the present state.
    func startExcerpt(_ query: ExcerptQuery, for request: ClientRequest.ID) {
        let heap = stateMachine.heap(query.heap)
        let isLeftOut = query.isWholeOrNothing && heap.contents?.manifest.size ?? 0 > query.range.upperBound
        contents.excerpts.waiting.append(Excerpt(isLeftOut ? 0..<0 : query.range, of: heap, for: request))
        contents.wake()
    }

    /// Begins those whose turn has come.
    func driveExcerpts(now: Instant) {
        while !contents.excerpts.waiting.isEmpty, contents.excerpts.running < Excerpts.maximumRunning {
            contents.excerpts.running += 1
            advance(contents.excerpts.waiting.removeFirst(), now: now)
        }
    }

    /// - Parameter chunk: the answer to the read of its next chunk.
    func add(_ chunk: Answer, to excerpt: Excerpt) {
        guard case .bytes(let bytes) = chunk else { return end(excerpt, chunk) }
        excerpt.bytes += bytes[excerpt.rest.removeFirst().range.clamped(to: bytes.indices)]
        contents.excerpts.running -= 1
        contents.excerpts.waiting.prepend([excerpt])
    }

    private func advance(_ excerpt: Excerpt, now: Instant) {
        guard let next = excerpt.rest.first else { return end(excerpt, .excerpt(excerpt.bytes, of: excerpt.heap)) }
        fetch(next.chunk.id, for: .excerpt(excerpt), now: now)
    }

    private func end(_ excerpt: Excerpt, _ result: Answer) {
        contents.excerpts.running -= 1
        answer(result, to: excerpt.request)
    }
}
