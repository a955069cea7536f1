import Bytes
import Console
import HTTP

extension ClusterCommand {
    /// Sends `DELETE target` until nothing is left, and prints the total.
    func deleteInBatches(_ target: String, of noun: String, _ write: WriteOptions, on client: ClusterClient) throws {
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
    }
}
