import Bytes

/// All heaps in name order, merged from the API's two listings: heaps with tags and heaps with contents.
/// Holds one page of each in memory.
struct MergedHeapList {
    private var tagged: Cursor
    private var stored: Cursor

    /// - Parameter tagged: a listing of `/v1/heaps`, with a query string but without `contents`.
    init(_ tagged: PagedList) {
        self.tagged = Cursor(list: tagged)
        stored = Cursor(
            list: PagedList(target: tagged.target + "&contents=true", member: tagged.member, isStale: tagged.isStale))
    }

    /// Returns the next heap, or nil at the end. Only a heap with contents has a `size`.
    mutating func next(on client: ClusterClient) throws -> JSONObject? {
        let taggedName: [UInt8]? = try tagged.peekName(on: client)
        guard let storedName: [UInt8] = try stored.peekName(on: client) else { return tagged.pop() }
        // Compare bytes, as the server does: String's order and equality follow Unicode normalization.
        if let taggedName, taggedName.lexicographicallyPrecedes(storedName) { return tagged.pop() }
        if taggedName == storedName { tagged.pop() }
        return stored.pop()
    }

    /// A position in one listing.
    private struct Cursor {
        let list: PagedList
        var heaps: ArraySlice<JSONObject> = []
        var after: String?
        var hasMorePages: Bool = true

        /// Returns the next heap's name, fetching pages as needed; nil at the end.
        mutating func peekName(on client: ClusterClient) throws -> [UInt8]? {
            while heaps.isEmpty, hasMorePages {
                let page: PagedList.Page = try list.page(after: after, on: client)
                heaps = ArraySlice(page.items.compactMap(\.object))
                after = page.next
                hasMorePages = page.next != nil
            }
            return heaps.first.map { Array(($0["heap"]?.string ?? "").utf8) }
        }

        @discardableResult
        mutating func pop() -> JSONObject? { heaps.popFirst() }
    }
}
