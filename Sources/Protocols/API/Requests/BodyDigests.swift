import Bytes
import HTTP

/// The digests in `Content-Digest` and `Repr-Digest` (RFC 9530) that raftd can verify.
public struct BodyDigests: Sendable {
    public enum Algorithm: String, Sendable {
        case sha256 = "sha-256"
        case sha512 = "sha-512"
    }

    /// In the order of the headers.
    private(set) var expected: [(algorithm: Algorithm, digest: [UInt8])] = []

    /// Other algorithms are ignored, since a proxy may add them.
    init(in headers: HTTPHeaders, algorithms: [Algorithm], includingRepresentation: Bool = true) throws(APIError) {
        let lines = (includingRepresentation ? headers.all("repr-digest") : []) + headers.all("content-digest")
        for member in lines.flatMap({ $0.split(separator: ",") }) {
            let text = member.prefix { $0 != ";" }.filter { !" \t:".contains($0) }
            let name = text.prefix { $0 != "=" }
            guard let algorithm = Algorithm(rawValue: name.lowercased()), algorithms.contains(algorithm) else {
                continue
            }
            let size = algorithm == .sha256 ? 32 : 64
            let value = String(text.dropFirst(name.count + 1))
            // RFC 8941 makes the padding optional, and `sha256sum` prints hexadecimal digits.
            let padded = value + String(repeating: "=", count: -value.utf8.count & 3)
            guard let digest = value.utf8.count == 2 * size ? Hex.decode(value) : Base64.decode(padded),
                digest.count == size
            else {
                throw .badRequest(
                    "invalid_digest",
                    "a digest must be \(algorithm.rawValue)=:BASE64:, with \(size) bytes between the colons")
            }
            expected.append((algorithm, digest))
        }
    }

    /// The 400 if the body has another digest. `hash` is called at most once for each algorithm.
    public func mismatch(hash: (Algorithm) -> [UInt8]) -> APIError? {
        for algorithm in [Algorithm.sha256, .sha512] where expected.contains(where: { $0.algorithm == algorithm }) {
            let actual = hash(algorithm)
            guard expected.contains(where: { $0.algorithm == algorithm && $0.digest != actual }) else { continue }
            return .badRequest(
                "digest_mismatch",
                """
                the body has the digest \(algorithm.rawValue)=:\(Base64.encode(actual)):, but the header has another. \
                Nothing was changed; send it again
                """)
        }
        return nil
    }
}
