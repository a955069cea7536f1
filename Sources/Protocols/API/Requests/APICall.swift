public import HTTP
public import ReplicaTypes
public import StateMachine

/// A request to the replica, and the HTTP response to make of its answer.
public struct APICall: Sendable {
    public let question: ClientRequest.Body
    /// Accepts every answer, including refusals.
    public let respond: @Sendable (Answer) -> HTTPResponse
    /// `nil` for a request that is answered as soon as it can be.
    public let wait: LeaseWait?
    /// Delays `question` until there is a job for it.
    public internal(set) var jobWait: JobWait?
    /// Makes a second call of the answer, which then gives the response. Ignored with `wait`.
    public internal(set) var followUp: (@Sendable (Answer) -> APICall?)?

    init(
        _ question: ClientRequest.Body, wait: LeaseWait? = nil, _ respond: @escaping @Sendable (Answer) -> HTTPResponse
    ) {
        self.question = question
        self.wait = wait
        self.respond = respond
    }

    /// A read whose response has the store's revision, from which a watch can continue.
    init(reading query: Query, _ consistency: Consistency, _ respond: @escaping @Sendable (Answer) -> HTTPResponse) {
        self.init(.read(.withRevision(query), consistency)) { answer in
            guard case .withRevision(let answer, let revision) = answer else { return answer.refusal }
            var response = respond(answer)
            response.headers.append(.storeRevision(revision))
            return response
        }
    }
}

/// The time that a request may wait for a lease, being asked again whenever the lease has changed.
public struct LeaseWait: Sendable {
    /// The lease as an answer shows it; without a token nobody holds it.
    public struct Awaited: Sendable {
        public let token: UInt64?
    }

    /// The longest time that a client may ask for, in seconds.
    static let maximumSeconds: UInt64 = 60
    /// The time after which the answer comes in any case, in milliseconds: proxies give a server up after a minute without a word.
    public static let longestMilliseconds: UInt64 = 50_000

    /// The name of the lease.
    public let name: [UInt8]
    public let milliseconds: UInt64
    /// The change that must come before it is worth while to ask again; `nil` if the answer is what the client waits for.
    public let awaited: @Sendable (Answer) -> Awaited?
}

/// A claim without outcomes, which may wait for a job before it is written.
public struct JobWait: Sendable {
    public let queue: QueueLayout
    /// With a count of 0, nothing is written.
    public let claim: JobClaim
    public let key: IdempotencyKey?
    /// `nil` if it is written at once.
    public let milliseconds: UInt64?
}
