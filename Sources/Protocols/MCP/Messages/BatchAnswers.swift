/// Collects the responses to a batch until all are there.
public final class BatchAnswers {
    /// The size limit of all responses together, for transports without a smaller one.
    public static let standardBytes = 16 << 20

    /// A request to execute, with the place of its response.
    public struct Request {
        let place: Int
        public let call: PreparedCall
    }

    public let requests: [Request]
    private let maximumBytes: Int
    private var answers: [[UInt8]?]
    private var bytes = 0
    private var missing: Int
    private let completion: ([[UInt8]]) -> Void

    /// - Parameters:
    ///   - maximumBytes: the size limit of all responses together; one that exceeds it is replaced by an error.
    ///   - completion: called once with all responses in order, at once if there is no request to execute.
    public init(_ batch: PreparedBatch, maximumBytes: Int, completion: @escaping ([[UInt8]]) -> Void) {
        self.maximumBytes = maximumBytes
        self.completion = completion
        var requests: [Request] = []
        answers = batch.items.enumerated().map { place, item in
            switch item {
            case .success(let call):
                requests.append(Request(place: place, call: call))
                return nil
            case .failure(let failure): return RPCText.failure(failure.id, failure.error)
            }
        }
        self.requests = requests
        missing = requests.count
        if missing == 0 { completion(answers.compactMap { $0 }) }
    }

    /// - Parameter answer: `nil` if the client has cancelled the request.
    public func put(_ answer: [UInt8]?, to request: Request) {
        if let answer {
            let isTooLong = bytes + answer.count > maximumBytes
            bytes += isTooLong ? 0 : answer.count
            answers[request.place] =
                isTooLong ? RPCText.failure(request.call.request.id, .answerTooLong(answer.count)) : answer
        }
        missing -= 1
        if missing == 0 { completion(answers.compactMap { $0 }) }
    }
}
