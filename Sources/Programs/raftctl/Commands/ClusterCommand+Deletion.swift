import Bytes
import Console
import HTTP

extension ClusterCommand {
    /// Prints the names that a prefix delete would remove, and their number.
    /// - Parameter name: returns the name of a listed item.
    /// - Returns: their number.
    @discardableResult
    func previewDeletion(of list: PagedList, noun: String, on client: ClusterClient, name: (JSONValue) -> [UInt8])
        throws -> Int
    {
        var names: [JSONValue] = []
        let count: Int = try list.forEach(on: client) { item in
            switch cluster.output {
            case .table: Console.say(ShownText.shown(name(item), limit: 1024))
            case .json: names.append(.string(String(decoding: name(item), as: UTF8.self)))
            }
        }.count
        let result: JSONValue = ["would_delete": JSONValue(UInt64(count)), "names": .array(names), "dry_run": true]
        Console.say(cluster.output == .json ? result.text : "would delete \(ShownText.count(count, noun))")
        return count
    }

    /// Sends `DELETE target` until nothing is left, and prints and returns the total.
    @discardableResult
    func deleteInBatches(_ target: String, of noun: String, _ write: WriteOptions, on client: ClusterClient) throws
        -> UInt64
    {
        var count: UInt64 = 0
        var document: JSONObject
        repeat {
            // Each evaluation of `headers` has a new idempotency key.
            let request: HTTPClientRequest = HTTPClientRequest(.delete, target, headers: write.headers)
            document = try client.send(request, effect: .once).document()
            count += document["deleted"]?.uint64 ?? (document["deleted"]?.bool == true ? 1 : 0)
        } while document["next"]?.string != nil
        let result: JSONValue = ["revision": document["revision"] ?? .null, "deleted": JSONValue(count)]
        Console.say(cluster.output == .json ? result.text : "\(ShownText.count(count, noun)) deleted")
        return count
    }
}
