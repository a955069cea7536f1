import Bytes
import HTTP
import Requests
import Testing

@testable import API

/// `/openapi.json`; `Tests/System/openapi` holds the server against it.
@Suite struct OpenAPITests {
    private func document() throws -> JSONObject {
        let response = OpenAPI.response
        #expect(response.status == .ok)
        return try #require(try response.json().object)
    }

    @Test func everyReferenceLeadsSomewhere() throws {
        let document = try document()
        var references: [String] = []
        func collect(_ value: JSONValue) {
            for element in value.array ?? [] { collect(element) }
            for member in value.object?.members ?? [] {
                if member.key == "$ref", let target = member.value.string { references.append(target) }
                collect(member.value)
            }
        }
        collect(.object(document))
        #expect(references.count > 50)
        for reference in Set(references) {
            let found = reference.split(separator: "/").dropFirst().reduce(JSONValue.object(document) as JSONValue?) {
                $0?.object?[String($1)]
            }
            #expect(found != nil, "\(reference)")
        }
    }

    @Test func operationsHaveNamesOfTheirOwn() throws {
        let paths = try #require(try document()["paths"]?.object)
        let ids = paths.members.flatMap { path in
            (path.value.object?.members ?? []).compactMap { $0.value.object?["operationId"]?.string }
        }
        #expect(ids.count == 95 && Set(ids).count == 95)
    }

    @Test func whoWritesAKeyLearnsOfAllConditions() throws {
        let put = try document()["paths"]?.object?["/v1/kv/{key}"]?.object?["put"]?.object
        let names = put?["parameters"]?.array?.compactMap { $0.object?["name"]?.string }
        #expect(
            names == ["If-Match", "If-None-Match", "Idempotency-Key", "If-Lease", "End-Lease", "ttl", "lease"])
        let created = put?["responses"]?.object?["201"]?.object
        #expect(created?["headers"]?.object?["ETag"] != nil)
    }

    @Test func operationsNameTheirPortsAndCallers() throws {
        let paths = try #require(try document()["paths"]?.object)
        let join = try #require(paths["/raft/join"]?.object?["post"]?.object)
        #expect(join["x-ports"]?.array?.compactMap(\.string) == ["cluster"])
        let tokens = try #require(paths["/v1/tokens"]?.object?["get"]?.object)
        #expect(tokens["x-ports"]?.array?.compactMap(\.string) == ["client", "cluster"])
        #expect(tokens["x-access"]?.string == "administrator")
        #expect(!tokens.members.map(\.key).contains("security"))
        let probe = try #require(paths["/livez"]?.object?["get"]?.object)
        #expect(probe["security"]?.array?.isEmpty == true)
    }

    @Test func itIsOnlyRead() throws {
        let response = try refusal { _ = try Routes.of().call("POST /openapi.json") }
        #expect(response.status == .methodNotAllowed)
    }
}
