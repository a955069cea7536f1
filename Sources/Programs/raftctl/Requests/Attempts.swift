import HTTP
import Transport

/// The outcome of the attempts so far.
struct Attempts {
    let effect: ClusterClient.Effect
    private let access: Access
    /// The nodes that do not accept the token.
    private var denying: Set<Endpoint> = []
    private var lastDenial: ToolFailure?
    /// The reason why the outcome is unknown; nil if it is not.
    private var doubt: String?
    /// The last error response of a node, which is more useful than a connection error.
    private var lastAnswer: String?
    private var lastFailure: String?

    init(effect: ClusterClient.Effect, access: Access) {
        self.effect = effect
        self.access = access
    }

    /// True if the node does not accept the token, so that it need not be asked again.
    func isDenied(by endpoint: Endpoint) -> Bool { denying.contains(endpoint) }

    /// - Returns: the final response; `nil` if the next node is to be asked.
    /// - Throws: exit 75 if the request may have taken effect and must not be repeated, 77 if the token may not do this.
    mutating func judge(_ answers: [Inquiry.Answer]) throws(ToolFailure) -> HTTPClientResponse? {
        guard effect != .independent else { return try judgeAll(answers) }
        for answer in answers {
            if let response = try judge(answer.result, of: answer.address) { return response }
        }
        return nil
    }

    /// Notes every answer, and prefers a success to any other final one.
    private mutating func judgeAll(_ answers: [Inquiry.Answer]) throws(ToolFailure) -> HTTPClientResponse? {
        var final: Result<HTTPClientResponse, ToolFailure>?
        for answer in answers {
            do throws(ToolFailure) {
                guard let response = try judge(answer.result, of: answer.address) else { continue }
                if response.status == .ok { return response }
                final = final ?? .success(response)
            } catch {
                final = final ?? .failure(error)
            }
        }
        return try final?.get()
    }

    /// Notes answers that have come after a failure.
    mutating func firstSuccess(among answers: [Inquiry.Answer]) -> HTTPClientResponse? {
        // discarded: the first failure is the one that is reported
        (try? judgeAll(answers)).flatMap { $0.status == .ok ? $0 : nil }
    }

    /// The failure, if no attempt may have taken effect.
    /// - Throws: exit 75 otherwise.
    mutating func certain(_ failure: Result<HTTPClientResponse, ToolFailure>) throws(ToolFailure) -> HTTPClientResponse
    {
        guard doubt != nil else { return try failure.get() }
        if case .success(let response) = failure {
            lastAnswer = "another attempt failed: \(ServerError(response).message)"
        }
        throw unknown
    }

    mutating func judge(
        _ answer: Result<HTTPClientResponse, HTTPClientError>, of address: Endpoint
    ) throws(ToolFailure) -> HTTPClientResponse? {
        switch answer {
        case .success(let response) where response.isOutcomeUnknown:
            lastAnswer = "\(address) responded: \(ServerError(response).message)"
            try doubt(lastAnswer)
        case .success(let response) where response.status == .serviceUnavailable:
            let error = ServerError(response)
            lastAnswer = "\(address) responded: \(error.message)"
            guard error.isTemporary else {
                // An earlier attempt may have removed the member that this one does not find.
                if doubt != nil { throw unknown }
                return response
            }
        case .success(let response) where response.status.code == 401:
            // Each node has an operator's token that the others do not know.
            denying.insert(address)
            lastDenial = access.failure(ServerError(response), from: address)
        case .success(let response) where response.status.code == 403:
            throw failure(because: access.failure(ServerError(response), from: address))
        case .success(let response): return response
        case .failure(let error):
            lastFailure = access.reason(error, at: address)
            if error.mayHaveBeenReceived { try doubt(lastFailure) }
        }
        return nil
    }

    private mutating func doubt(_ reason: String?) throws(ToolFailure) {
        guard effect != .none else { return }
        doubt = reason
        if effect == .eachTime { throw unknown }
    }

    /// The error if another attempt is of no use: `reason`, unless an earlier attempt may have taken effect.
    func failure(because reason: ToolFailure) -> ToolFailure { doubt == nil ? reason : unknown }

    /// The error if no final response came in time.
    /// - Parameter silence: why no address was found to which to send the request.
    func failure(_ endpoints: [Endpoint], silence: String? = nil) -> ToolFailure {
        guard doubt == nil else { return unknown }
        if let lastDenial, lastAnswer == nil { return lastDenial }
        let places = endpoints.map(\.description).joined(separator: ",")
        let reason =
            lastAnswer ?? lastFailure ?? silence
            ?? "check that raftd is running there and has a client port"
        let summary: String = lastAnswer == nil ? "cannot connect to" : "request failed at"
        // With a single endpoint, the reason usually begins with it.
        return ToolFailure("\(summary) \(places): \(reason.trimmingPrefix("\(places): "))", ToolExit.unavailable)
    }

    private var unknown: ToolFailure {
        let reasons = [doubt, lastAnswer == doubt ? nil : lastAnswer].compactMap(\.self).joined(separator: "; ")
        return ToolFailure(
            "outcome unknown, check whether the write was applied before you retry: \(reasons)", ToolExit.outcomeUnknown
        )
    }
}
