import Glibc

/// Divides the file descriptors of this process among connections. Enough remain for the log, since a node that cannot open a new segment
/// stops.
public struct ConnectionLimit: Sendable, Equatable {
    /// The maximum number of client connections: `--max-connections`.
    public let clients: Int
    /// The maximum number of connections to the cluster port.
    public let peers: Int
    /// The maximum number of further connections of each port that are closing.
    public let lingering: Int
    /// The maximum number of chunk files that are open for writing. The reserve includes the first.
    public let chunkFiles: Int

    /// For a client that is rejected: the setting that limits `clients`.
    public let advice: String

    /// The descriptors kept for the log, outgoing connections and the event loop.
    private static let reserve = 64

    /// - Parameters:
    ///   - requested: `--max-connections`, if given.
    ///   - descriptorLimit: the descriptor limit of this process.
    /// - Throws: if the limit is too low: exit 64 for a too high `--max-connections`, else exit 1.
    public init(requested: Int?, descriptorLimit: Int) throws(StartFailure) {
        let shared = descriptorLimit - ConnectionLimit.reserve
        // At least four connections from each of six peers.
        peers = min(max(shared / 8, 24), 1024)
        lingering = min(max(shared / 16, 4), 256)
        let available = shared - peers - 2 * lingering
        guard available > 0 else {
            throw StartFailure(
                "this process is limited to \(descriptorLimit) file descriptors, and reserves \(descriptorLimit - available) for itself and its peers: raise the limit (ulimit -n)"
            )
        }
        // Requested connections go first.
        chunkFiles = max(min(shared / 512, 16, available - (requested ?? 0) + 1), 1)
        let remaining = available - (chunkFiles - 1)
        clients = requested ?? remaining
        let limit = clients < remaining ? "--max-connections" : "the limit of file descriptors (ulimit -n)"
        advice = ": close some, or raise \(limit)"
        guard clients <= available else {
            throw StartFailure(
                "--max-connections \(clients) is more than the \(available) that the descriptor limit allows: lower it, or raise the limit (ulimit -n)",
                status: .usage)
        }
    }
}
