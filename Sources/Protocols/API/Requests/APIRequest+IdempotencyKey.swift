import Bytes
import HTTP
import StateMachine

/// `Idempotency-Key`: a retry with the same key, method and path returns the first outcome.
extension APIRequest {
    private static let longestKey = 255

    /// The idempotency key of a write; `nil` without the header.
    ///
    /// - Parameters:
    ///   - path: the percent-decoded path, since a retry may encode it differently.
    ///   - withBody: false for an upload, whose digest is added at its end.
    /// - Throws: 400 if the header is repeated, or is not 1 to 255 visible ASCII characters, quoted or bare.
    func idempotencyKey(path: @autoclosure () -> [UInt8], withBody: Bool = true) throws(APIError) -> IdempotencyKey? {
        guard let line = http.headers.firstBytes("idempotency-key") else { return nil }
        guard http.headers.count(of: "idempotency-key") == 1, let key = APIRequest.key(in: line) else {
            throw .badRequest(
                "invalid_idempotency_key",
                "Idempotency-Key must be 1 to \(APIRequest.longestKey) visible ASCII characters, optionally quoted, and must appear only once"
            )
        }
        // Neither a method nor a key contains a space, so scopes cannot collide.
        let space = UInt8(ascii: " ")
        let path = path()
        var scope = caller.keyScope
        scope.reserveCapacity(scope.count + http.methodText.utf8.count + key.count + path.count + 2)
        scope += http.methodText.utf8
        for part in [key, path[...]] {
            scope.append(space)
            scope += part
        }
        guard scope.count <= IdempotencyKey.maximumScopeCount else {
            throw .badRequest(
                "invalid_idempotency_key",
                "Idempotency-Key and path have more than \(IdempotencyKey.maximumScopeCount) bytes together")
        }
        return IdempotencyKey(scope: scope, fingerprint: fingerprint(withBody: withBody))
    }

    /// The key without its quotes; `nil` if it is invalid.
    private static func key(in line: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let quote = UInt8(ascii: "\"")
        let isQuoted = line.count >= 2 && line.first == quote && line.last == quote
        let key = isQuoted ? line.dropFirst().dropLast() : line
        let isVisible = key.allSatisfy { (0x21...0x7E).contains($0) && $0 != quote }
        return (1...longestKey).contains(key.count) && isVisible ? key : nil
    }

    /// The headers that belong to the request. A lease does not: the next holder repeats what the last one has begun.
    private static let conditions = ["if-match", "if-none-match"]

    /// A hash of the body, the query and the conditions. It detects a different request with the same key.
    private func fingerprint(withBody: Bool) -> UInt64 {
        var hash = FNV1a()
        hash.add(withBody ? http.body : [])
        // A name may stand in the query or in the path, which belongs to the key's scope.
        for parameter in parameters.parameters
        where !parameter.name.elementsEqual("name".utf8) && parameter.name.first != UInt8(ascii: "_") {
            hash.add(parameter.name)
            hash.add(parameter.value)
        }
        for header in Self.conditions {
            for line in http.headers.all(header) {
                hash.add(header.utf8)
                hash.add(line.utf8)
            }
        }
        return hash.value
    }
}
