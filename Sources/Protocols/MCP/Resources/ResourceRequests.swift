import Bytes
import API
import ReplicaTypes
import StateMachine

/// The methods `resources/…`.
struct ResourceRequests {
    /// The number of a session's newest entries in a resource. A tool returns the others.
    private static let shownEntries = 100

    let context: RequestContext
    let server: Implementation

    // MARK: Lists

    /// Lists all session logs, then all heaps with tags, in pages.
    func list(_ params: JSONObject) throws(RPCError) -> Work {
        var (kind, name) = (Resource.Kind.session, [UInt8]?.none)
        if let cursor = try cursor(params) {
            guard let place = Cursor.decode(cursor), let first = place.first.flatMap(Resource.Kind.init) else {
                throw .foreignCursor
            }
            (kind, name) = (first, place.count > 1 ? Array(place.dropFirst()) : nil)
        }
        switch kind {
        case .session:
            let query = SessionQuery.names(
                startAfter: name, limit: PageLimit.standard, maxBytes: context.pageBytes)
            return .ask(.read(.session(query), .linearizable)) { answer in
                guard case .session(.names(let names, let next)) = answer else { return failure(answer) }
                let place = next.map { [Resource.Kind.session.rawValue] + $0 } ?? [Resource.Kind.heap.rawValue]
                return page(names.map { Resource(.session, $0) }, next: place)
            }
        case .heap:
            let query = HeapQuery.heaps(
                with: [], startAfter: name, limit: PageLimit.standard, maxBytes: context.pageBytes)
            return .ask(.read(.heap(query), .linearizable)) { answer in
                guard case .heap(.heaps(let heaps, let next)) = answer else { return failure(answer) }
                let place = next.map { [Resource.Kind.heap.rawValue] + $0 }
                return page(heaps.map { Resource(.heap, $0.name) }, next: place)
            }
        }
    }

    private func failure(_ answer: Answer) -> Reply { .error(answer.failure(context.revision)) }

    private func page(_ resources: [Resource], next: [UInt8]?) -> Reply {
        let result = ResultText.object(context.revision, server, caching: 0) { json in
            json.list("resources", resources) { resource, json in
                json.pair("uri", ResourceURI.text(resource))
                json.pair("name", utf8: resource.name)
                json.pair("mimeType", "application/json")
            }
            if let next { json.pair("nextCursor", Cursor.encode(next)) }
        }
        return .result(result)
    }

    func templates(_ params: JSONObject) throws(RPCError) -> Work {
        guard try cursor(params) == nil else { throw .foreignCursor }
        let templates: [JSONValue] = [
            [
                "uriTemplate": "session:///{name}", "name": "session", "mimeType": "application/json",
                "description": .string("The newest \(ResourceRequests.shownEntries) entries of a session log."),
            ],
            [
                "uriTemplate": "heap:///{heap}", "name": "heap", "mimeType": "application/json",
                "description":
                    "The tags of a heap snapshot, and its contents (above 1 MiB, their location).",
            ],
        ]
        let result = ResultText.object(context.revision, server, caching: ResultText.unchangingMilliseconds) { json in
            json.key("resourceTemplates")
            JSONValue.array(templates).write(to: &json)
        }
        return .answer(.result(result))
    }

    // MARK: Contents

    func read(_ params: JSONObject) throws(RPCError) -> Work {
        let uri = try uri(params)
        guard let resource = ResourceURI.resource(uri) else { throw .resourceNotFound(uri, context.revision) }
        switch resource.kind {
        case .session:
            let query = SessionQuery.tail(
                session: resource.name, limit: ResourceRequests.shownEntries, maxBytes: context.pageBytes)
            return .ask(.read(.session(query), .linearizable)) { answer in
                guard case .session(.tail(let entries)) = answer else { return failure(answer) }
                guard let entries else { return .error(.resourceNotFound(uri, context.revision)) }
                return contents(uri) { $0.list("entries", entries: entries) }
            }
        case .heap:
            let query = ExcerptQuery(
                heap: resource.name, range: 0..<ContentsTools.maximumLength, isWholeOrNothing: true)
            return .ask(.read(.excerpt(query), .linearizable)) { answer in
                guard case .excerpt(let bytes, let heap) = answer else { return failure(answer) }
                guard !heap.tags.isEmpty || heap.contents != nil else {
                    return .error(.resourceNotFound(uri, context.revision))
                }
                let blob = heap.contents.flatMap {
                    $0.manifest.size == bytes.count ? ($0.manifest.mediaType, bytes) : nil
                }
                return contents(uri, blob: blob) { json in
                    json.pair("tags", heap.tags)
                    guard let stored = heap.contents else { return }
                    json.pairs(of: stored)
                    json.pair("path", ContentsTools.path(of: heap.name))
                }
            }
        }
    }

    /// - Parameter blob: a second item, after the JSON.
    private func contents(
        _ uri: String, blob: (type: String, bytes: [UInt8])? = nil, _ write: (inout JSONWriter) -> Void
    ) -> Reply {
        let text = [UInt8].object(reserving: 256, write)
        let result = ResultText.object(context.revision, server, caching: 0) { json in
            json.list("contents", blob == nil ? [nil] : [nil, blob]) { blob, json in
                json.pair("uri", uri)
                json.pair("mimeType", blob?.type ?? "application/json")
                if let blob { json.pair("blob", Base64.encode(blob.bytes)) } else { json.pair("text", utf8: text) }
            }
        }
        return .result(result)
    }

    // MARK: Subscriptions

    /// `resources/subscribe` and `resources/unsubscribe`. The resource need not exist yet, nor the subscription that ends.
    func subscribe(_ params: JSONObject, isOn: Bool) throws(RPCError) -> Work {
        let uri = try uri(params)
        guard (1...MCPSessionCommand.maximumURICount).contains(uri.utf8.count) else {
            throw .invalidParams(
                "`uri` must have 1 to \(MCPSessionCommand.maximumURICount) bytes, not \(uri.utf8.count)")
        }
        if isOn { try ResourceURI.checkSubscription(to: uri, context) }
        return .subscribe(Array(uri.utf8), isOn: isOn)
    }

    // MARK: Parameters

    private func uri(_ params: JSONObject) throws(RPCError) -> String {
        guard let uri = params["uri"]?.string else { throw .invalidParams("`uri` must be a string") }
        return uri
    }

    private func cursor(_ params: JSONObject) throws(RPCError) -> String? {
        guard let value = params.given("cursor") else { return nil }
        guard let cursor = value.string else { throw .invalidParams("`cursor` must be a string") }
        return cursor
    }
}
