import API
import Reactor
import TLS

extension BodyDigests {
    /// A larger body is hashed on a worker. Smaller writes keep the order of their connection.
    private static let inlineBytes = 1 << 20

    /// - Parameter completion: gets the 400 if the body has another digest.
    func verify(
        _ body: [UInt8], on workers: Workers, while isWanted: @escaping () -> Bool,
        then completion: @escaping (APIError?) -> Void
    ) {
        let check = { @Sendable in mismatch { $0 == .sha256 ? SHA256.digest(body) : SHA512.digest(body) } }
        guard body.count > Self.inlineBytes else { return completion(check()) }
        workers.run(.long, while: isWanted, check, then: completion)
    }
}
