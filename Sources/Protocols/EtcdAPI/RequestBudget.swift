/// The bytes of requests that are incomplete or wait for their turn.
///
/// Unauthenticated callers have a budget of their own, so they cannot crowd out the others.
final class RequestBudget {
    private let maximumBytes: Int
    var bytes = 0

    init(bytes: Int) { maximumBytes = bytes }

    var hasCapacity: Bool { bytes < maximumBytes }
}
