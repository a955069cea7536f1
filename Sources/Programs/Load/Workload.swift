public import HTTP

/// The requests of a load, and the record of its writes. An operation is one request, or several in sequence.
public protocol Workload: AnyObject {
    /// The first request of the operation with this number. Operations begin in the order of their numbers.
    func begin(_ sequence: Int) -> LoadRequest
    /// Records a successful response. For a read, that includes status 404.
    func accept(_ response: HTTPClientResponse, to request: LoadRequest) -> LoadProgress
    /// Records a write whose outcome is unknown.
    func markUncertain(_ request: LoadRequest)
}

/// One request of an operation.
public struct LoadRequest {
    let http: HTTPClientRequest
    /// The number of the operation.
    let sequence: Int
    /// The number of the key or session log.
    let item: Int

    var isWrite: Bool { http.method != .get }
}

/// The state of an operation after a successful response.
public enum LoadProgress {
    case completed
    case continues(LoadRequest)
    /// The response is wrong. The text is the kind of error for the report.
    case failed(String)
}
