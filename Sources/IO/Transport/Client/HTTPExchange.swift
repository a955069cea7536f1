import Bytes
import HTTP

/// A request without a complete response, and the callbacks for the response.
final class HTTPExchange {
    enum Recipient {
        case whole(HTTPClient.Completion)
        case parts(ResponseReceiver)
    }

    let request: HTTPClientRequest
    /// The time at which the request fails, in monotonic nanoseconds. Each part of a streamed response extends it.
    var deadline: UInt64
    /// The time at which it was queued, and its time limit, in nanoseconds.
    let begun: UInt64
    let timeout: UInt64
    /// The total written to its connection after it; see ``ProgressTimeouts``.
    var endOffset: Int = 0
    /// Gives the parts of its body, until all are sent.
    var source: (() -> [UInt8]?)?
    private let recipient: Recipient
    private var isSettled = false

    init(_ request: HTTPClientRequest, begun: UInt64, timeout: UInt64, recipient: Recipient) {
        self.request = request
        self.begun = begun
        self.timeout = timeout
        deadline = begun + timeout
        self.recipient = recipient
    }

    var bytes: Int { request.target.utf8.count + request.body.count }

    var receiver: ResponseReceiver? {
        if case .parts(let receiver) = recipient { receiver } else { nil }
    }

    func fail(_ error: HTTPClientError) {
        guard !isSettled else { return }
        isSettled = true
        switch recipient {
        case .whole(let completion): completion(.failure(error))
        case .parts(let receiver): receiver.onEnd(.failure(error))
        }
    }

    /// Passes the response, or a part of it, to the callbacks.
    func take(_ event: ClientConnection.Event) {
        guard !isSettled else { return }
        switch (event, recipient) {
        case (.answer(let answer), .whole(let completion)):
            isSettled = true
            completion(.success(answer))
        case (.head(let head), .parts(let receiver)): receiver.onHead(head)
        case (.body(let bytes), .parts(let receiver)): receiver.onBody(bytes)
        case (.end, .parts(let receiver)):
            isSettled = true
            receiver.onEnd(.success(()))
        default: invariantFailure("an answer of another kind than was asked for")
        }
    }
}
