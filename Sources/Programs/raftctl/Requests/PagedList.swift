import Bytes
import Console
import HTTP

/// A list of the API that comes page by page. Each page is of one moment, all together are not.
struct PagedList {
    /// The path, with its query as far as it is the same for all pages.
    let target: String
    /// The member of a page that has its items.
    let member: String
    let isStale: Bool
    /// The item before the first; nil for the first of all.
    var startAfter: String?

    /// The number of items that were listed, and whether the limit has left out others.
    typealias Outcome = (count: Int, isCut: Bool)

    /// Prints each item, up to `limit`: one a line as JSON, or as a table, which is left out when there is none.
    @discardableResult
    func show(
        on client: ClusterClient, limit: Int = .max, as format: OutputFormat, columns: [String],
        _ row: (JSONObject) -> [String]
    ) throws -> Outcome {
        var rows = [columns]
        let outcome: Outcome = try forEach(on: client, limit: limit) { item in
            if format == .json { return Console.say(item.text) }
            if let object = item.object { rows.append(row(object)) }
        }
        if rows.count > 1 { Console.say(TextTable(rows).text) }
        return outcome
    }

    /// Calls `body` with each item, up to `limit`.
    func forEach(on client: ClusterClient, limit: Int = .max, _ body: (JSONValue) -> Void) throws -> Outcome {
        var rest = limit
        var after = startAfter
        repeat {
            let page: Page = try page(after: after, limit: rest, on: client)
            for item in page.items { body(item) }
            rest -= page.items.count
            after = page.next
        } while after != nil && rest > 0
        return (limit - rest, after != nil)
    }

    /// One response. `items` can be empty before the end; `next` is nil on the last page.
    typealias Page = (items: [JSONValue], next: String?)

    /// Fetches one page of at most 1,000 items.
    func page(after: String?, limit: Int = .max, on client: ClusterClient) throws -> Page {
        var target = "\(target)\(target.contains("?") ? "&" : "?")limit=\(min(limit, 1000))"
        if let after { target += "&start_after=\(RequestTarget.percentEncoded(after.utf8))" }
        if isStale { target += "&consistency=stale" }
        let page = try client.send(HTTPClientRequest(.get, target), effect: .none).document()
        return (page[member]?.array ?? [], page["next"]?.string)
    }
}
