import Bytes

/// A request and its work. It keeps none of the request's parameters, whose tree may be far larger than their text.
public struct PreparedCall: Sendable {
    public let request: RPCRequest
    public let work: Work

    init(_ request: RPCRequest, _ work: Work) {
        self.request = request.withoutParameters
        self.work = work
    }
}

/// A batch whose requests are prepared.
public struct PreparedBatch: Sendable {
    /// The messages that get a response, in order.
    public let items: [Result<PreparedCall, RPCFailure>]

    /// - Parameter work: gets each request, and the number of requests, which share the size limit of a page.
    public init(_ batch: RPCBatch, work: (RPCRequest, _ count: Int) throws(RPCError) -> Work) {
        let count: Int = batch.items.count { if case .request = $0 { true } else { false } }
        items = batch.items.map { item in
            switch item {
            case .failure(let failure): .failure(failure)
            case .request(let request):
                Result { () throws(RPCError) in PreparedCall(request, try work(request, count)) }
                    .mapError { RPCFailure(id: request.id, $0) }
            }
        }
    }
}

extension RPCRequest {
    var withoutParameters: RPCRequest { RPCRequest(id: id, method: method, params: JSONObject()) }
}
