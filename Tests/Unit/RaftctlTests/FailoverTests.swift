import ArgumentParser
import HTTP
import Reactor
import Testing
import Tiers

@testable import raftctl

/// When a request goes on to the next node, and when it must not.
@Suite struct FailoverTests {
    private let write = HTTPClientRequest(.put, "/v1/kv/k", body: [1])

    /// A cluster of fake nodes, in the order in which they are asked.
    private func send(
        _ request: HTTPClientRequest, effect: ClusterClient.Effect, timeoutSeconds: Int = 60,
        patienceMilliseconds: UInt64 = 60_000, to reactions: [FakeNode.Reaction]...
    ) throws -> (result: Result<HTTPClientResponse, ToolFailure>, asked: [Int]) {
        let nodes = try NodeClients(Access())
        let fakes = try reactions.map { try FakeNode(on: nodes.loop, $0) }
        let addresses = try fakes.enumerated().map { ("n\($0 + 1)", try $1.address.description) }
        for fake in fakes { fake.clientAddresses = addresses }
        let client = ClusterClient(
            nodes, endpoints: [try fakes[0].address], timeoutSeconds: timeoutSeconds,
            patienceMilliseconds: patienceMilliseconds)
        // discarded: the client caches them, so the lookup uses up none of a short timeout
        _ = try client.findClientAddresses()
        let result = Result { () throws(ToolFailure) in try client.send(request, effect: effect) }
        for fake in fakes { fake.close() }
        nodes.close()
        return (result, fakes.map(\.requests.count))
    }

    @Test func aNodeWithoutALeaderIsPassedOver() throws {
        let (result, asked) = try send(
            write, effect: .eachTime, to: [.refusal(.serviceUnavailable, "unavailable")], [.written])
        #expect(try result.get().status == .created)
        #expect(asked == [1, 1])
    }

    @Test func aWriteThatMayHaveHappenedIsNotSentAgainWithoutAKey() throws {
        let (result, asked) = try send(
            write, effect: .eachTime, to: [.refusal(.gatewayTimeout, "outcome_unknown")], [.written])
        #expect(status(result) == ToolExit.outcomeUnknown)
        #expect(asked == [1, 0])
    }

    @Test(arguments: [500, 502, 504, 520, 524]) func aProxysErrorLeavesTheOutcomeUnknown(code: UInt16) throws {
        let page = FakeNode.Reaction.answer(HTTPResponse(HTTPStatus(code), body: Array("<html>".utf8)))
        let (result, asked) = try send(write, effect: .eachTime, to: [page], [.written])
        #expect(status(result) == ToolExit.outcomeUnknown && asked == [1, 0])
        for effect in [ClusterClient.Effect.none, .once, .independent] {
            #expect(try send(write, effect: effect, to: [page], [.answer(.json(.ok, []))]).result.get().status == .ok)
        }
        let rejected = try send(write, effect: .independent, to: [page], [.refusal(.conflict, "conflict")])
        #expect(status(rejected.result) == ToolExit.outcomeUnknown)
    }

    @Test func aWriteThatMayHaveHappenedGoesOnWithAKey() throws {
        let (result, asked) = try send(
            write, effect: .once, to: [.refusal(.gatewayTimeout, "outcome_unknown")], [.written])
        #expect(try result.get().status == .created)
        #expect(asked == [1, 1])
    }

    @Test(.slow) func aSilentNodeMakesAWriteUnknown() throws {
        let (result, asked) = try send(write, effect: .eachTime, timeoutSeconds: 1, to: [.silence], [.written])
        #expect(status(result) == ToolExit.outcomeUnknown)
        #expect(asked == [1, 0])
    }

    @Test(.slow) func whatANodeSaysLaterIsToldWithADoubt() throws {
        let (result, _) = try send(
            write, effect: .once, timeoutSeconds: 4,
            to: [
                .refusal(.gatewayTimeout, "outcome_unknown"),
                .answer(.error(.serviceUnavailable, code: "unavailable", message: "no leader in term 7")),
            ])
        #expect(status(result) == ToolExit.outcomeUnknown)
        #expect(message(result)?.contains("because") == true)
        #expect(message(result)?.contains("no leader in term 7") == true)
    }

    @Test(.slow) func withoutALeaderNothingHappened() throws {
        let (result, asked) = try send(
            write, effect: .once, timeoutSeconds: 4, to: [.refusal(.serviceUnavailable, "unavailable")])
        #expect(status(result) == ToolExit.unavailable)
        #expect(asked[0] > 1, "it looks again until time is over")
    }

    @Test(.slow) func aRefusalThatComesAfterTheTimeIsHeard() throws {
        let late = FakeNode.Reaction.late(.error(.serviceUnavailable, code: "unavailable", message: "because"), 1_200)
        let (result, _) = try send(write, effect: .once, timeoutSeconds: 1, to: [late])
        #expect(status(result) == ToolExit.unavailable)
        #expect(message(result)?.contains("because") == true)
    }

    @Test func othersAreAskedWhileANodeIsSilent() throws {
        let (result, asked) = try send(write, effect: .once, patienceMilliseconds: 50, to: [.silence], [.written])
        #expect(try result.get().status == .created)
        #expect(asked == [1, 1])
    }

    /// Its election time-out may be long, and so its search for a leader.
    @Test(.slow) func aNodeThatTakesItsTimeIsHeard() throws {
        let late = FakeNode.Reaction.late(.error(.serviceUnavailable, code: "unavailable", message: "because"), 600)
        let (result, asked) = try send(write, effect: .once, timeoutSeconds: 1, patienceMilliseconds: 50, to: [late])
        #expect(status(result) == ToolExit.unavailable, "nothing has happened")
        #expect(message(result)?.contains("because") == true)
        #expect(asked[0] <= 2, "it is not asked again before it has answered")
    }

    @Test(.slow) func aNodeThatIsDownDoesNotHideTheReasonOfAnother() throws {
        let nodes = try NodeClients(Access())
        let up = try FakeNode(on: nodes.loop, [.refusal(.serviceUnavailable, "unavailable")])
        let down = try FakeNode(on: nodes.loop, [.silence])
        let endpoints = [try up.address, try down.address]
        down.close()
        let client = ClusterClient(nodes, endpoints: endpoints, timeoutSeconds: 1)
        let result = Result { () throws(ToolFailure) in try client.send(write, to: .cluster, effect: .once) }
        up.close()
        nodes.close()
        #expect(status(result) == ToolExit.unavailable)
        #expect(message(result)?.contains("because") == true)
    }

    /// An operator's token is known to its own node only.
    @Test func aNodeThatDoesNotKnowTheTokenIsPassedOver() throws {
        let (result, asked) = try send(
            write, effect: .eachTime, to: [.refusal(HTTPStatus(401), "unauthorized")], [.written])
        #expect(try result.get().status == .created)
        #expect(asked == [1, 1])
    }

    @Test func aTokenThatNobodyKnowsEndsItAtOnce() throws {
        let unknown = FakeNode.Reaction.refusal(HTTPStatus(401), "unauthorized")
        let (result, asked) = try send(write, effect: .once, to: [unknown], [unknown])
        #expect(status(result) == ToolExit.accessDenied)
        #expect(asked == [1, 1], "it does not ask again and again")
    }

    @Test func aTokenThatMayNotIsNotTriedElsewhere() throws {
        let (result, asked) = try send(write, effect: .once, to: [.refusal(.forbidden, "forbidden")], [.written])
        #expect(status(result) == ToolExit.accessDenied)
        #expect(message(result)?.contains("because") == true)
        #expect(asked == [1, 0])
    }

    @Test func aDoubtOutlastsADenial() throws {
        let (result, _) = try send(
            write, effect: .once,
            to: [.refusal(.gatewayTimeout, "outcome_unknown")], [.refusal(.forbidden, "forbidden")])
        #expect(status(result) == ToolExit.outcomeUnknown)
    }

    /// `leave` and `replace` look then whether the member is gone.
    @Test func whatIsNotFoundAfterADoubtMayHaveBeenRemoved() throws {
        let (result, asked) = try send(
            write, effect: .once,
            to: [.refusal(.gatewayTimeout, "outcome_unknown")], [.refusal(.serviceUnavailable, "not_found")])
        #expect(status(result) == ToolExit.outcomeUnknown)
        #expect(asked == [1, 1])
    }

    @Test func aRejectedChangeIsUnknownAfterAnAttemptThatMayStillSucceed() throws {
        let conflict = FakeNode.Reaction.refusal(.conflict, "conflict")
        let (result, _) = try send(
            write, effect: .independent, to: [.refusal(.gatewayTimeout, "outcome_unknown")], [conflict])
        #expect(status(result) == ToolExit.outcomeUnknown)
        let (certain, _) = try send(
            write, effect: .independent, to: [.refusal(.serviceUnavailable, "unavailable")], [conflict])
        #expect(try certain.get().status == .conflict)
    }

    @Test(.slow, arguments: [HTTPStatus.conflict, .forbidden])
    func aRejectedChangeWaitsForTheNodesThatHaveNotResponded(rejection: HTTPStatus) throws {
        func outcome(after first: FakeNode.Reaction, timeoutSeconds: Int = 60) throws
            -> Result<HTTPClientResponse, ToolFailure>
        {
            try send(
                write, effect: .independent, timeoutSeconds: timeoutSeconds, patienceMilliseconds: 1, to: [first],
                [.refusal(rejection, "rejected")]
            ).result
        }
        #expect(status(try outcome(after: .silence, timeoutSeconds: 1)) == ToolExit.outcomeUnknown)
        #expect(try outcome(after: .late(.json(.ok, []), 200)).get().status == .ok)
        let late = HTTPResponse.error(rejection, code: "rejected", message: "because")
        #expect(status(try outcome(after: .late(late, 200))) != ToolExit.outcomeUnknown)
    }

    @Test func aRefusedStatusEndsTheSearchForNodes() throws {
        let nodes = try NodeClients(Access())
        let node = try FakeNode(on: nodes.loop, [.written])
        let refusal = HTTPResponse.error(HTTPStatus(401), code: "unauthorized", message: "because")
        node.statusRefusals = [refusal, refusal, refusal]
        let client = ClusterClient(nodes, endpoints: [try node.address], timeoutSeconds: 3600)
        let results = [
            Result { () throws(ToolFailure) in _ = try client.send(write, effect: .once) },
            Result { () throws(ToolFailure) in _ = try client.members() },
            Result { () throws(ToolFailure) in _ = try client.status() },
        ]
        node.close()
        nodes.close()
        for result in results {
            guard case .failure(let failure) = result else { continue }
            #expect(failure.status == ToolExit.accessDenied)
            #expect(failure.message.contains("because"))
        }
        #expect(!results.contains { if case .success = $0 { true } else { false } })
    }

    /// `status` and `bench` begin with it.
    @Test func membersAreLookedForUntilOneAnswers() throws {
        let nodes = try NodeClients(Access())
        let node = try FakeNode(on: nodes.loop, [.written])
        node.statusRefusals = [.error(.serviceUnavailable, code: "overloaded", message: "because")]
        let client = ClusterClient(nodes, endpoints: [try node.address], timeoutSeconds: 3600)
        let members = Result { () throws(ToolFailure) in try client.members() }
        node.close()
        nodes.close()
        #expect(try members.get().map(\.id) == ["n1"])
    }

    // MARK: Addresses that lead elsewhere

    /// Sends a write by way of a node that tells the address of another one, with a token.
    private func send(
        told cluster: String?, servesClients: Bool = false, endpoints count: Int = 1
    ) throws -> (result: Result<HTTPClientResponse, ToolFailure>, named: FakeNode, told: FakeNode) {
        var system: any RandomNumberGenerator = SystemRandomNumberGenerator()
        let token = FoundToken(token: BearerToken(from: &system), source: "a test")
        let nodes = try NodeClients(Access(token: token))
        let (named, told) = (try FakeNode(on: nodes.loop, [.written]), try FakeNode(on: nodes.loop, [.written]))
        named.cluster = "a"
        named.servesClients = servesClients
        named.clientAddresses = [("n1", try told.address.description)]
        told.cluster = cluster
        let client = ClusterClient(
            nodes, endpoints: Array([try named.address, try told.address].prefix(count)), timeoutSeconds: 60)
        let result = Result { () throws(ToolFailure) in try client.send(write, effect: .once) }
        for node in [named, told] { node.close() }
        nodes.close()
        return (result, named, told)
    }

    /// Through a tunnel, `127.0.0.1` is the operator's own machine.
    @Test func aNodeOfAnotherClusterGetsNeitherRequestNorToken() throws {
        let (result, named, told) = try send(told: "b")
        #expect(status(result) == .failure)
        #expect(message(result)?.contains("cluster b") == true && message(result)?.contains("tunnel") == true)
        #expect(told.requests.isEmpty && told.tokens.isEmpty)
        #expect(named.requests.isEmpty && !named.tokens.isEmpty)
    }

    @Test func anEndpointThatServesClientsIsUsedItself() throws {
        let (result, named, told) = try send(told: "b", servesClients: true)
        #expect(try result.get().status == .created)
        #expect(named.requests.count == 1 && told.requests.isEmpty && told.tokens.isEmpty)
    }

    @Test(arguments: ["a", nil])
    func aNodeOfTheClusterGetsBoth(cluster: String?) throws {
        let (result, _, told) = try send(told: cluster)
        #expect(try result.get().status == .created)
        #expect(told.requests.count == 1 && !told.tokens.isEmpty)
    }

    @Test func endpointsOfTwoClustersAreRefused() throws {
        let (result, named, told) = try send(told: "b", endpoints: 2)
        #expect(message(result)?.contains("two clusters") == true)
        #expect(named.requests.isEmpty && told.requests.isEmpty)
    }

    @Test(.slow) func aReadIsNeverOfUnknownOutcome() throws {
        let (result, _) = try send(
            HTTPClientRequest(.get, "/v1/kv/k"), effect: .none, timeoutSeconds: 1,
            to: [.refusal(.gatewayTimeout, "timeout")])
        #expect(status(result) == ToolExit.unavailable)
    }

    @Test(arguments: [
        (HTTPStatus.notFound, "not_found", ExitCode.failure),
        (.preconditionFailed, "precondition_failed", ToolExit.compareFailed),
        (.serviceUnavailable, "not_found", ExitCode.failure),
        (.conflict, "conflict", ExitCode.failure), (.insufficientStorage, "no_space", ExitCode.failure),
    ])
    func aRefusalEndsIt(status: HTTPStatus, code: String, expected: ExitCode) throws {
        let (result, asked) = try send(write, effect: .once, to: [.refusal(status, code)], [.written])
        let response = try result.get()
        #expect(ServerError(response).failure.status == expected)
        #expect(asked == [1, 0])
    }

    private func status(_ result: Result<HTTPClientResponse, ToolFailure>) -> ExitCode? {
        if case .failure(let failure) = result { failure.status } else { nil }
    }

    private func message(_ result: Result<HTTPClientResponse, ToolFailure>) -> String? {
        if case .failure(let failure) = result { failure.message } else { nil }
    }
}
