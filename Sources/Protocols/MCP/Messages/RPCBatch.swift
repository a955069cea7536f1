public import Bytes

/// A JSON-RPC batch (JSON-RPC 2.0, section 6; in MCP only revision 2025-03-26 has them).
public struct RPCBatch: Sendable {
    /// The maximum number of messages in a batch.
    public static let maximumCount = 256

    public enum Item: Sendable {
        case request(RPCRequest)
        /// A malformed message, whose response is this error.
        case failure(RPCFailure)
    }

    /// The messages that get a response, in order.
    public let items: [Item]

    /// - Throws: if the revision has no batches, or this one is empty or too large.
    public init(_ messages: [JSONValue], _ revision: ProtocolRevision) throws(RPCFailure) {
        guard revision == .march2025 else {
            throw RPCFailure(
                id: nil,
                .invalidRequest(
                    "a message must be a JSON object: revision \(revision.rawValue) does not support batches"))
        }
        guard (1...RPCBatch.maximumCount).contains(messages.count) else {
            throw RPCFailure(id: nil, .invalidRequest("a batch must have 1 to \(RPCBatch.maximumCount) messages"))
        }
        var items: [Item] = []
        for message in messages {
            do throws(RPCFailure) {
                guard case .request(let request) = try RPCMessage(message) else { continue }
                guard !request.isInitialize else {
                    throw RPCFailure(id: request.id, .invalidRequest("initialize must not be part of a batch"))
                }
                items.append(.request(request))
            } catch {
                items.append(.failure(error))
            }
        }
        self.items = items
    }
}
