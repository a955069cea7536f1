import Bytes
import DataFiles
import Raft
public import ReplicaTypes
public import StateMachine

/// A byte range of a heap, gathered for one response.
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
    static let maximumRunning: Int = 16

    /// Those that need their next chunk, the started ones first.
    fileprivate var waiting: Deque<Excerpt> = Deque()
    fileprivate var running: Int = 0

    var isIdle: Bool { waiting.isEmpty && running == 0 }
}

extension ChunkStore {
    /// Answers `Query.excerpt` from the next tick on.
    public func startExcerpt(_ query: ExcerptQuery, of heap: HeapAnswer.Heap, for request: ClientRequest.ID) {
        accept(request)
        let isOmitted = query.isWholeOrNothing && heap.contents?.manifest.size ?? 0 > query.range.upperBound
        excerpts.waiting.append(Excerpt(isOmitted ? 0..<0 : query.range, of: heap, for: request))
        wake()
    }

    func driveExcerpts(_ view: ClusterView) {
        while !excerpts.waiting.isEmpty, excerpts.running < Excerpts.maximumRunning {
            excerpts.running += 1
            advance(excerpts.waiting.removeFirst(), view)
        }
    }

    /// - Parameter chunk: the result of the read of its next chunk.
    func chunkFetched(_ chunk: Answer, for excerpt: Excerpt) {
        guard case .bytes(let bytes) = chunk else { return end(excerpt, chunk) }
        excerpt.bytes += bytes[excerpt.rest.removeFirst().range.clamped(to: bytes.indices)]
        excerpts.running -= 1
        excerpts.waiting.prepend(excerpt)
    }

    private func advance(_ excerpt: Excerpt, _ view: ClusterView) {
        guard let next = excerpt.rest.first else { return end(excerpt, .excerpt(excerpt.bytes, of: excerpt.heap)) }
        fetch(next.chunk.id, for: .excerpt(excerpt), view)
    }

    private func end(_ excerpt: Excerpt, _ result: Answer) {
        excerpts.running -= 1
        answer(result, to: excerpt.request)
    }
}
