import Bytes
import HTTP
import ReplicaTypes
import Requests
import Testing

@testable import API
@testable import StateMachine

/// How each answer of the replica looks to a client.
@Suite struct KeyValueResponseTests {
    private func response(
        _ answer: Answer, to line: String = "GET /v1/kv/a", _ fields: [String] = []
    ) throws -> HTTPResponse {
        try Routes.of().call(line, fields).respond(answer)
    }

    private func response(_ value: Versioned?, ifNoneMatch tags: String) throws -> HTTPResponse {
        try response(.value(value), to: "GET /v1/kv/a", ["If-None-Match: \(tags)"])
    }

    // MARK: Writes

    @Test(arguments: [(true, HTTPStatus.created), (false, .ok)])
    func aPutTellsItsRevision(created: Bool, status: HTTPStatus) throws {
        let response = try response(.outcome(.put(revision: .max, created: created)), to: "PUT /v1/kv/a")
        #expect(response.status == status)
        #expect(response.values("ETag") == ["\"18446744073709551615\""])
        #expect(try response.json() == ["revision": JSONValue(UInt64.max)])
    }

    @Test(arguments: [true, false]) func aDeleteTellsWhetherThereWasAnything(deleted: Bool) throws {
        let response = try response(.outcome(.delete(revision: 7, deleted: deleted)), to: "DELETE /v1/kv/a")
        #expect(response.status == .ok)
        #expect(response.values("ETag") == [])
        #expect(try response.json() == ["revision": 7, "deleted": .bool(deleted)])
    }

    @Test func aFailedPreconditionCarriesTheCurrentTag() throws {
        let present = try response(.outcome(.preconditionFailed(current: 5)), to: "PUT /v1/kv/a")
        #expect(present.status == .preconditionFailed)
        #expect(present.values("ETag") == ["\"5\""])
        #expect(try present.errorCode() == "precondition_failed")
        let absent = try response(.outcome(.preconditionFailed(current: nil)), to: "DELETE /v1/kv/a")
        #expect(absent.status == .preconditionFailed)
        #expect(absent.values("ETag") == [])
        #expect(try absent.errorCode() == "precondition_failed")
    }

    /// Only 504 leaves a write open; 503 says that it did not happen, and when to come again.
    @Test(arguments: [
        (Answer.failed(.outcomeUnknown(reason: "r")), 504, "outcome_unknown", []),
        (.outcome(.superseded), 504, "outcome_unknown", []),
        (.failed(.unavailable(reason: "r")), 503, "unavailable", ["1"]),
        (.failed(.overloaded(reason: "r")), 503, "overloaded", ["1"]),
        (.outcome(.invalid(reason: "r")), 500, "invalid_command", []),
        (.failed(.noSpace(reason: "r")), 507, "no_space", []),
        (.failed(.quotaExceeded(reason: "r")), 507, "quota_exceeded", []),
        (.failed(.forbidden(reason: "r")), 403, "forbidden", []),
        (.outcome(.keyReused), 422, "idempotency_key_reused", []),
        (.outcome(.retryTableFull), 503, "retry_table_full", ["60"]),
    ])
    func failuresHaveTheirCodes(answer: Answer, status: UInt16, code: String, retryAfter: [String]) throws {
        let response = try response(answer, to: "PUT /v1/kv/a")
        #expect(response.status.code == status)
        #expect(try response.errorCode() == code)
        #expect(response.values("Retry-After") == retryAfter)
    }

    @Test(arguments: [
        Answer.failed(.noSpace(reason: "no \"leader\"")), .failed(.quotaExceeded(reason: "no \"leader\"")),
        .failed(.outcomeUnknown(reason: "no \"leader\"")), .failed(.unavailable(reason: "no \"leader\"")),
        .failed(.overloaded(reason: "no \"leader\"")), .outcome(.invalid(reason: "no \"leader\"")),
    ])
    func failuresSayWhy(answer: Answer) throws {
        #expect(try response(answer).json().object?["error"]?.string?.contains("no \"leader\"") == true)
    }

    @Test func anAnswerToAnotherQuestionIsAFaultOfOurs() throws {
        for answer in [
            Answer.revision(3), .outcome(.noted), .outcome(.transaction(revision: 1, succeeded: true, results: [])),
        ] {
            let response = try response(answer, to: "PUT /v1/kv/a")
            #expect(response.status == .internalServerError)
            #expect(try response.errorCode() == "internal")
        }
    }

    // MARK: Reads

    @Test(arguments: [[], [0x61], [0, 0xFF, 0x0A]] as [[UInt8]])
    func aValueIsItsBytes(value: [UInt8]) throws {
        let response = try response(.value(Versioned(value: value, revision: 7)))
        #expect(response.status == .ok)
        #expect(response.contentType == "application/octet-stream")
        #expect(response.values("X-Content-Type-Options") == ["nosniff"])
        #expect(response.values("ETag") == ["\"7\""])
        #expect(response.body == value)
    }

    @Test func anAbsentKeyIsNotFoundWhateverTheClientHas() throws {
        for response in [try response(.value(nil)), try response(nil, ifNoneMatch: "*")] {
            #expect(response.status == .notFound)
            #expect(response.values("ETag") == [])
            #expect(try response.errorCode() == "not_found")
        }
    }

    @Test(arguments: [#""7""#, #"W/"7""#, #""6", "7""#, "*"])
    func whatTheClientHasIsNotSentAgain(tags: String) throws {
        let response = try response(Versioned(value: [1], revision: 7), ifNoneMatch: tags)
        #expect(response.status == .notModified)
        #expect(response.values("ETag") == ["\"7\""])
        #expect(response.body == [])
        #expect(response.contentType == nil)
    }

    @Test(arguments: [#""6""#, #"W/"77""#, #""07""#])
    func whatTheClientHasNotIsSent(tags: String) throws {
        let response = try response(Versioned(value: [1], revision: 7), ifNoneMatch: tags)
        #expect(response.status == .ok)
        #expect(response.body == [1])
    }

    // MARK: Lists

    @Test func aPageShowsTextAsTextAndTheRestAsBase64() throws {
        let page = Page(
            entries: [
                Page.Entry(key: Array("a\"/é".utf8), value: Array("é\n\"".utf8), revision: 3),
                Page.Entry(key: Array("b".utf8), value: [0xFF, 0], revision: 4),
                Page.Entry(key: Array("c".utf8), value: [], revision: .max),
            ], next: Array("c".utf8), revision: 9)
        let response = try response(.page(page), to: "GET /v1/kv")
        #expect(response.status == .ok)
        #expect(
            try response.json() == [
                "revision": 9,
                "entries": [
                    ["key": "a\"/é", "value": "é\n\"", "revision": 3],
                    ["key": "b", "value_base64": "/wA=", "revision": 4],
                    ["key": "c", "value": "", "revision": JSONValue(UInt64.max)],
                ],
                "next": "c",
            ])
    }

    @Test func theLastPageHasNoNext() throws {
        let response = try response(.page(Page(entries: [], next: nil, revision: 0)), to: "GET /v1/kv")
        #expect(try response.json() == ["revision": 0, "entries": [], "next": nil])
    }

    // MARK: One level of a tree

    @Test func aLevelHasSizesInPlaceOfValues() throws {
        var world = APIWorld()
        for key in ["a", "b/1", "b/2"] { _ = try world.ask("PUT /v1/kv/\(key)", "{}") }
        #expect(
            try world.text("GET /v1/kv?delimiter=/")
                == #"200 {"revision":3,"entries":[{"key":"a","size":2,"revision":1}],"prefixes":["b/"],"next":null}"#)
        #expect(
            try world.text("GET /v1/kv?values=false&limit=1")
                == #"200 {"revision":3,"entries":[{"key":"a","size":2,"revision":1}],"prefixes":[],"next":"a"}"#)
        for query in ["delimiter=", "delimiter=ab", "delimiter=%C3%A9", "delimiter=/&values=true", "values=1"] {
            #expect(try world.ask("GET /v1/kv?\(query)").status == .badRequest, "\(query)")
        }
    }
}
