/// The state of the connection on which an operator waits for the answer to a request.
public enum AdminClientState: Sendable {
    /// The client has closed at least its sending side. The request takes no further step until the next state.
    case uncertain
    case waiting
    /// A change that has not reached the log is dropped.
    case gone
}
