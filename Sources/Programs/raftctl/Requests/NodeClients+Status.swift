import HTTP

/// A member of the cluster, and its status or the reason why there is none.
struct FoundMember {
    /// Its cluster port.
    let endpoint: Endpoint
    let id: String?
    let answer: Result<NodeStatus, ToolFailure>

    var status: NodeStatus? { if case .success(let status) = answer { status } else { nil } }
}

/// Questions for `/raft/status`, by which nodes are found.
extension NodeClients {
    /// The first status that `isUseful`, else the first of all.
    ///
    /// It fails if there is none: with exit 69 if a node may still answer, with another one if all refuse.
    func firstStatus(
        from endpoints: [Endpoint], where isUseful: @escaping (NodeStatus) -> Bool
    ) -> Result<NodeStatus, ToolFailure> {
        let request = HTTPClientRequest(.get, "/raft/status")
        let answers = ask(
            endpoints.map { ($0, request) }, timeoutMilliseconds: 1_000, graceMilliseconds: Self.graceMilliseconds
        ) { answer in
            NodeStatus(answer).map(isUseful) ?? false
        }
        if let dissent = NodeClients.dissent(zip(endpoints, answers.map { NodeStatus($0)?.cluster }).map { ($0, $1) }) {
            return .failure(dissent)
        }
        let results = zip(endpoints, answers).map { access.status($1, of: $0) }
        let statuses = results.compactMap { result in if case .success(let status) = result { status } else { nil } }
        if let status = statuses.first(where: isUseful) ?? statuses.first { return .success(status) }
        return .failure(NodeClients.silence(results))
    }

    /// Every member that can be found from `endpoints`, with those that do not answer.
    /// - Parameter timeoutMilliseconds: how long to wait for the slowest, twice at most.
    /// - Throws: if an address leads to another cluster.
    func members(from endpoints: [Endpoint], timeoutMilliseconds: UInt64) throws(ToolFailure) -> [FoundMember] {
        var answers = ask(status: endpoints, timeoutMilliseconds)
        let told = answers.compactMap(\.status).flatMap(\.memberEndpoints)
        let answering = answers.compactMap(\.status).compactMap { status in
            status.memberEndpoints.first { $0.id == status.nodeID }?.endpoint
        }
        if let dissent = NodeClients.dissent(answers.map { ($0.endpoint, $0.status?.cluster) }) { throw dissent }
        var others: [Endpoint] = []
        for endpoint in told.map(\.endpoint) where !(endpoints + answering + others).contains(endpoint) {
            others.append(endpoint)
        }
        if let status = answers.compactMap(\.status).first {
            for case .stranger(let failure) in neighbours(at: others, in: status) { throw failure }
        }
        // The other members would reject an operator token, and audit that.
        answers += ask(status: others, timeoutMilliseconds, sendsToken: !access.hasOperatorToken)
        var seen: Set<String> = []
        var members = answers.filter { member in member.status.map { seen.insert($0.nodeID).inserted } ?? true }.map {
            member in
            let id = member.status?.nodeID ?? told.first { $0.endpoint == member.endpoint }?.id
            return FoundMember(endpoint: member.endpoint, id: id, answer: member.answer)
        }
        for address in told where !members.contains(where: { $0.id == address.id }) {
            let responder = answers.first { $0.endpoint == address.endpoint }?.status?.nodeID
            guard let failure = address.mismatch(with: responder) else { continue }
            members.append(FoundMember(endpoint: address.endpoint, id: address.id, answer: .failure(failure)))
        }
        return members
    }

    /// The status of the member that advertises an address. It fails if another node answers there.
    func status(at address: AdvertisedAddress) -> Result<NodeStatus, ToolFailure> {
        ask(status: [address.endpoint], 3_000)[0].answer.flatMap { status in
            address.mismatch(with: status.nodeID).map(Result.failure) ?? .success(status)
        }.mapError(address.explaining)
    }

    private func ask(status endpoints: [Endpoint], _ timeoutMilliseconds: UInt64, sendsToken: Bool = true)
        -> [FoundMember]
    {
        let request = HTTPClientRequest(.get, "/raft/status")
        let answers = ask(
            endpoints.map { ($0, request) }, timeoutMilliseconds: timeoutMilliseconds, sendsToken: sendsToken)
        return zip(endpoints, answers).map { endpoint, answer in
            FoundMember(endpoint: endpoint, id: nil, answer: access.status(answer, of: endpoint))
        }
    }

    /// The reason why none of some nodes has told its status: of those that may still answer, if there are any.
    static func silence<Answer>(_ answers: [Result<Answer, ToolFailure>]) -> ToolFailure {
        let failures = answers.compactMap { answer in if case .failure(let failure) = answer { failure } else { nil } }
        return failures.first { $0.status == ToolExit.unavailable } ?? failures.first
            ?? ToolFailure("no known node has a client port", ToolExit.unavailable)
    }
}
