import HTTP
import ReplicaTypes
import StateMachine

/// One page of `GET /v1/kv` with several prefixes. It reads them in order, and has the revision of the first read, so
/// a watch from there misses no change.
struct KeyUnion: Sendable {
    static let maximumPrefixes = 32

    /// Those that remain: ascending, and none begins with another.
    private var prefixes: ArraySlice<[UInt8]> = []
    private let startAfter: [UInt8]?
    private let limit: Int
    private let consistency: Consistency
    private var entries: [Page.Entry] = []
    private var revision: UInt64?
    private var next: [UInt8]?

    /// - Throws: 400 for too many prefixes.
    init(_ given: [[UInt8]], startAfter: [UInt8]?, limit: Int, _ consistency: Consistency) throws(APIError) {
        guard given.count <= Self.maximumPrefixes else {
            throw .badRequest("invalid_query", "a list may have at most \(Self.maximumPrefixes) prefixes")
        }
        self.startAfter = startAfter
        self.limit = limit
        self.consistency = consistency
        for prefix in given.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            if let last = prefixes.last, prefix.starts(with: last) { continue }
            prefixes.append(prefix)
        }
    }

    /// The read of the next prefix; `nil` once the page is complete.
    var call: APICall? {
        guard let prefix = prefixes.first, next == nil else { return nil }
        let query = Query.list(
            prefix: prefix, startAfter: startAfter, limit: limit - entries.count, maxBytes: freeBytes)
        var call = APICall(.read(query, consistency)) { adding($0)?.response ?? $0.refusal }
        call.followUp = { adding($0)?.call }
        return call
    }

    private var freeBytes: Int { entries.reduce(PageLimit.maxBytes) { $0 - $1.key.count - $1.value.count } }

    private func adding(_ answer: Answer) -> KeyUnion? {
        guard case .page(let page) = answer else { return nil }
        var union = self
        union.prefixes.removeFirst()
        union.entries += page.entries
        union.revision = revision ?? page.revision
        let isFull = union.entries.count == limit || union.freeBytes <= 0
        union.next = isFull && !union.prefixes.isEmpty ? union.entries.last?.key : page.next
        return union
    }

    private var response: HTTPResponse {
        guard prefixes.isEmpty || next != nil else {
            return APIError.unavailable("a list of several prefixes needs disk format 6; retry later").response
        }
        return KeyValue.page(entries, next: next, revision: revision ?? 0)
    }
}
