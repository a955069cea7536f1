import API
public import Bytes
public import HTTP

/// Parses and encodes JSON-RPC messages.
public enum RPCText {
    /// Parses the JSON of a client's message.
    /// - Throws: if it is not JSON.
    public static func document(_ text: [UInt8], maxValues: Int = .max) throws(RPCFailure) -> JSONValue {
        do {
            return try JSONParser.parse(SavedText.withoutByteOrderMark(text), maxValues: maxValues)
        } catch {
            throw RPCFailure(id: id(in: text), .parseError("\(error)"))
        }
    }

    /// True if parsing the message and preparing its requests belongs on a worker: it is large, or a batch.
    public static func isExpensive(_ text: [UInt8]) -> Bool {
        text.count > JSONParser.inlineBytes
            || text.first { $0 == UInt8(ascii: "{") || $0 == UInt8(ascii: "[") } == UInt8(ascii: "[")
    }

    /// The id of a request that may be malformed JSON; `nil` if there is none.
    public static func id(in text: [UInt8]) -> RPCID? {
        var scanner = RPCIDScanner()
        scanner.read(text)
        return scanner.id
    }

    /// Finds the id and the method of a request that is too large to be kept, and returns a request with nothing else in place of its body.
    public static func skimmer() -> RequestPolicy.Skimmer {
        var scanner = RPCIDScanner()
        return { piece in
            scanner.read(piece)
            guard scanner.isFinished else { return nil }
            return request(foundBy: scanner) ?? []
        }
    }

    /// A request with only the id and the method of this one; `nil` if it has no id.
    static func skim(_ text: [UInt8]) -> [UInt8]? {
        var scanner: RPCIDScanner = RPCIDScanner()
        scanner.read(text)
        return request(foundBy: scanner)
    }

    private static func request(foundBy scanner: RPCIDScanner) -> [UInt8]? {
        scanner.id.map { id in
            .object { json in
                json.pair("jsonrpc", "2.0")
                json.key("id")
                id.value.write(to: &json)
                json.pair("method", scanner.method ?? "")
            }
        }
    }

    /// - Parameter result: a JSON object.
    public static func response(_ id: RPCID, result: [UInt8]) -> [UInt8] {
        .object(reserving: result.count + 64) { json in
            json.pair("jsonrpc", "2.0")
            json.key("id")
            id.value.write(to: &json)
            json.key("result")
            json.value(json: result)
        }
    }

    public static func answer(_ id: RPCID, _ reply: Reply) -> [UInt8] {
        switch reply {
        case .result(let result): response(id, result: result)
        case .error(let error): failure(id, error)
        }
    }

    /// - Parameter id: `nil` if the id of the request is unknown.
    public static func failure(_ id: RPCID?, _ error: RPCError) -> [UInt8] {
        .object(reserving: error.message.utf8.count + 128) { json in
            json.pair("jsonrpc", "2.0")
            json.key("id")
            if let id { id.value.write(to: &json) } else { json.null() }
            json.pair("error") { json in
                json.key("code")
                json.value(error.code)
                json.pair("message", error.message)
                guard let data = error.data else { return }
                json.key("data")
                data.write(to: &json)
            }
        }
    }

    /// The response to a batch.
    public static func batch(_ answers: [[UInt8]]) -> [UInt8] {
        var writer: JSONWriter = JSONWriter(reserving: answers.byteCount + answers.count + 2)
        writer.beginArray()
        for answer in answers { writer.value(json: answer) }
        writer.endArray()
        return writer.bytes
    }

    /// - Parameter params: a JSON object; `nil` omits it.
    public static func notification(_ method: String, params: [UInt8]? = nil) -> [UInt8] {
        .object(reserving: 128 + (params?.count ?? 0)) { json in
            json.pair("jsonrpc", "2.0")
            json.pair("method", method)
            guard let params else { return }
            json.key("params")
            json.value(json: params)
        }
    }
}
