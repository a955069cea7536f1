import Bytes
import HTTP
import StateMachine

/// The part of a route's description in `/openapi.json` that ``Route`` does not hold itself.
struct OpenAPIOperation: Sendable {
    let id: String
    let summary: String
    var body: OpenAPIContent?
    /// The content of the response, and its status.
    let answer: OpenAPIContent
    var status = "200"
    /// True if the status is 201 for something new.
    var created = false
    /// The schema of the response when a condition does not hold (412).
    var condition: String?
    /// The schema of the response when something is in the way (409).
    var conflict: String?
    /// False if it writes nothing, whatever its method: then it takes no headers of writes.
    var isWrite = true
    /// The headers of its own that it takes.
    var headers: [OpenAPIHeader] = []
    /// True if the response has the `ETag` of a key.
    var isTagged = false
}

/// A header field of a request.
struct OpenAPIHeader {
    let document: JSONValue

    private init(_ name: String, _ schema: JSONValue, _ description: String) {
        document = [
            "name": .string(name), "in": "header", "required": false, "description": .string(description),
            "schema": schema,
        ]
    }

    static let idempotencyKey = OpenAPIHeader(
        "Idempotency-Key", ["type": "string", "minLength": 1, "maxLength": 255, "pattern": "^[!#-~]+$"],
        "A retry with the same key returns the first outcome for 10 minutes (at least 1 minute under load)."
    )
    static let ifLease = OpenAPIHeader(
        "If-Lease", lease,
        "A lease as NAME;TOKEN. The write fails if it is no longer held. Cannot be combined with End-Lease.")
    static let endLease = OpenAPIHeader(
        "End-Lease", lease,
        "A lease as NAME;TOKEN, released atomically with the write. The write fails if it is no longer held.")
    static let ifMatch = OpenAPIHeader(
        "If-Match", tag, "The required current ETag (compare-and-swap); `*` matches any.")
    static let ifAbsent = OpenAPIHeader(
        "If-None-Match", ["const": "*"], "Write only if the resource does not exist. Cannot be combined with If-Match.")
    static let ifChanged = OpenAPIHeader(
        "If-None-Match", tag,
        "The client's cached ETag. If it still matches, the response is 304 without a body.")

    static let range = OpenAPIHeader(
        "Range", ["type": "string"], "One range, such as `bytes=0-1023`; anything else is ignored.")

    private static let lease: JSONValue = ["type": "string", "pattern": "^[!#-:<-~]+;[0-9]{1,19}$"]
    private static let tag: JSONValue = ["type": "string", "pattern": #"^("[0-9]{1,19}"|\*)$"#]
}

/// The content of a body.
enum OpenAPIContent: Sendable, ExpressibleByStringLiteral {
    /// JSON of this schema.
    case schema(String)
    /// Any bytes.
    case bytes
    /// Bytes of the media type that their writer gave, whole or a range.
    case contents
    /// Server-sent events.
    case events

    init(stringLiteral schema: String) { self = .schema(schema) }

    var document: JSONValue {
        switch self {
        case .schema(let name): ["application/json": ["schema": OpenAPISchemas.reference(name)]]
        case .bytes: ["application/octet-stream": [:]]
        case .contents: ["*/*": [:]]
        case .events: ["text/event-stream": ["schema": OpenAPISchemas.reference("Event")]]
        }
    }
}

/// Makes `/openapi.json`, the OpenAPI 3.1 description of the routes (https://spec.openapis.org/oas/v3.1.0).
enum OpenAPI {
    static let response = HTTPResponse.json(.ok, document.encoded)

    private static let document: JSONValue = [
        "openapi": "3.1.0",
        "info": [
            "title": "raftd", "version": .string(Version.current),
            "description":
                "A replicated store for AI agents: keys, session logs, heaps with tags, and leases. Any node accepts any request.",
            "license": ["name": "Apache 2.0", "identifier": "Apache-2.0"],
        ],
        "paths": .object(paths), "components": ["schemas": OpenAPISchemas.all, "responses": OpenAPIResponses.all],
    ]

    private static let paths: JSONObject = {
        var paths = JSONObject()
        for route in Routes.all {
            guard let operation = route.operation, let method = route.methods.first else { continue }
            let text = route.path.text.replacing("...", with: "")
            var path = paths[text]?.object ?? JSONObject()
            if path["parameters"] == nil, let variable = variable(of: route.path) { path["parameters"] = [variable] }
            path[method.name.lowercased()] = document(operation, of: route)
            paths[text] = .object(path)
        }
        return paths
    }()

    private static func document(_ operation: OpenAPIOperation, of route: Route) -> JSONValue {
        let writes = operation.isWrite && !(route.methods.first?.isSafe ?? true)
        let headers = operation.headers + (writes ? [.idempotencyKey, .ifLease, .endLease] : [])
        let parameters = headers.map(\.document) + (route.parameters ?? []).map(document)
        var document = JSONObject()
        document["operationId"] = .string(operation.id)
        document["summary"] = .string(operation.summary)
        document["parameters"] = .array(parameters)
        document["responses"] = .object(responses(to: operation))
        if let body = operation.body {
            document["requestBody"] = ["required": true, "content": body.document]
        }
        return .object(document)
    }

    private static func responses(to operation: OpenAPIOperation) -> JSONObject {
        var responses = JSONObject()
        responses[operation.status] = success("Success.", operation)
        if operation.created { responses["201"] = success("Created.", operation) }
        if case .contents = operation.answer {
            responses["206"] = success("The requested range.", operation)
            responses["416"] = OpenAPIResponses.json("The range is outside the heap's contents.", "Error")
        }
        if operation.isTagged, operation.body == nil {
            responses["304"] = ["description": "Not modified: the ETag matches If-None-Match."]
        }
        responses["412"] = OpenAPIResponses.json(
            "The condition failed, or the lease is no longer held. Nothing was changed.", operation.condition ?? "Error"
        )
        if let conflict = operation.conflict {
            responses["409"] = OpenAPIResponses.json("Another owner holds it. Nothing was changed.", conflict)
        }
        for (status, _) in OpenAPIResponses.errors {
            responses[status] = ["$ref": .string("#/components/responses/\(status)")]
        }
        return responses
    }

    private static func success(_ description: String, _ operation: OpenAPIOperation) -> JSONValue {
        var response = JSONObject()
        response["description"] = .string(description)
        if operation.isTagged {
            let description = "The revision of the last change, quoted."
            response["headers"] = ["ETag": ["description": .string(description), "schema": ["type": "string"]]]
        }
        response["content"] = operation.answer.document
        return .object(response)
    }

    private static func document(_ parameter: QueryParameter) -> JSONValue {
        [
            "name": .string(parameter.name), "in": "query", "required": .bool(parameter.isRequired),
            "schema": parameter.schema,
        ]
    }

    /// The variable part of a path.
    private static func variable(of path: PathPattern) -> JSONValue? {
        switch path.part {
        case .none, .optionalSlash: nil
        case .segment: ["name": "name", "in": "path", "required": true, "schema": OpenAPISchemas.reference("Name")]
        case .rest: ["name": "key", "in": "path", "required": true, "schema": OpenAPISchemas.reference("Key")]
        }
    }
}
