import Bytes
import API

/// Encodes results as JSON objects, with the members that the revision requires in every result.
enum ResultText {
    /// The time for which a client may cache constant results, in milliseconds.
    static let unchangingMilliseconds: UInt64 = 3_600_000

    /// - Parameter caching: how long a client may cache the result, for results that must say so; else `nil`.
    static func object(
        _ revision: ProtocolRevision, _ server: Implementation, caching milliseconds: UInt64? = nil,
        _ write: (inout JSONWriter) -> Void
    ) -> [UInt8] {
        .object(reserving: 256) { json in
            write(&json)
            guard !revision.hasHandshake else { return }
            json.pair("resultType", "complete")
            if let milliseconds {
                json.pair("ttlMs", milliseconds)
                json.pair("cacheScope", "private")
            }
            json.pair("_meta") { json in
                json.key(RequestMetadata.serverInfoKey)
                server.json(revision).write(to: &json)
            }
        }
    }
}

/// The name and the version of this server (`Implementation` in the MCP schema).
struct Implementation: Sendable {
    let version: String

    func json(_ revision: ProtocolRevision) -> JSONValue {
        revision >= .june2025
            ? ["name": "raftd", "title": "raftd", "version": .string(version)]
            : ["name": "raftd", "version": .string(version)]
    }
}

/// The position in a list, in the form in which clients return it.
enum Cursor {
    static let invalid = ArgumentFailure("cursor", "was not issued by this server: pass next_cursor back unchanged")

    static func encode(_ place: [UInt8]) -> String { Base64.encode(place) }

    static func decode(_ text: String) -> [UInt8]? { Base64.decode(text) }
}
