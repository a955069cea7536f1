import ArgumentParser
import Export
import HTTP

extension ClusterClient: Cluster {
    func send(_ requests: [HTTPClientRequest]) throws -> [HTTPClientResponse] {
        guard !requests.isEmpty else { return [] }
        try learnEndpoints()
        nodes.allowsSlowTransfers = true
        defer { nodes.allowsSlowTransfers = false }
        let results = try findClientAddresses().first.map { leader in
            nodes.ask(
                requests.map { (leader, $0) }, timeoutMilliseconds: timeoutMilliseconds,
                connections: requests.allSatisfy(\.method.isSafe) ? 1 : 32)
        }
        var hasFailed = false
        return try requests.enumerated().map { place, request in
            if case .success(let response)? = results?[place] {
                let isFinal: Bool = ![401, 503].contains(response.status.code) && !response.isOutcomeUnknown
                if isFinal || response.lacksContents { return response }
            } else if !hasFailed {
                hasFailed = true
                forgetClientAddresses()
            }
            return try send(request, effect: request.method.isSafe ? .none : .once)
        }
    }

    /// The ``HeapSource`` of an export.
    func downloadFile(_ heap: String, _ take: ([UInt8]) throws -> Void) throws {
        let partial: [ExitCode] = [ToolExit.keyAbsent, ToolExit.compareFailed, ToolExit.accessDenied]
        do {
            try download(heap, take)
        } catch let failure as ToolFailure where partial.contains(failure.status) {
            throw ClusterExport.HeapFailure(failure.message)
        }
    }
}
