import API
import Bytes
import ReplicaTypes
import StateMachine

/// Encodes the result of a tool call, with the same content as text and as structured content.
struct ToolResult: Sendable {
    let revision: ProtocolRevision
    let server: Implementation

    func done(_ write: (inout JSONWriter) -> Void) -> Reply {
        let json = [UInt8].object(reserving: 128, write)
        return .result(content(json, structured: json, isError: false))
    }

    /// A failed call, with text that tells the model what to do next.
    func failed(_ text: String) -> Reply { .result(content(Array(text.utf8), structured: nil, isError: true)) }

    /// The reply for an answer that is not the expected result.
    func failure(_ answer: Answer) -> Reply {
        switch answer {
        case .failed(.outcomeUnknown(let reason)):
            failed(
                """
                The outcome is unknown: \(reason). Retry with the same arguments and the same idempotency_key; \
                without a key, read the current state first.
                """)
        case .outcome(.superseded):
            failed("The outcome is unknown: an earlier attempt already received its response. Read the current state.")
        case .outcome(.erased):
            failed("This call was already executed, and a purge has erased its result. Read the current state.")
        case .outcome(.keyReused):
            failed(
                "This idempotency_key was recently used for a different call. Nothing was done; use a new key.")
        case .outcome(.retryTableFull):
            failed("Too many idempotency keys are stored. Nothing was done; try again in a minute.")
        case .outcome(.heap(.tooMany)):
            failed("Nothing was changed: this \(TagArguments.tooMany). Delete some first.")
        case .outcome(.leaseLost):
            failed(
                """
                Nothing was done: the lease has expired or was released, and another owner may hold it. Stop the work \
                that it protects; to continue, acquire it again with acquire_lease.
                """)
        case .outcome(.session(let outcome)) where outcome.rejection != nil:
            failed("Nothing was changed: \(outcome.rejection ?? "").")
        case .failed(.forbidden(let reason, _)): failed("Nothing was done: \(reason).")
        case .outcome(.invalid(let reason)): failed("Nothing was done: \(reason).")
        default: revision.hasHandshake ? refused(answer.failure(revision)) : .error(answer.failure(revision))
        }
    }

    /// The cluster has refused the call.
    func refused(_ error: RPCError) -> Reply {
        let isPassing = [["code": "unavailable"], ["code": "overloaded"]].contains(error.data)
        return failed("Nothing was done: \(error.message).\(isPassing ? " Retry later." : "")")
    }

    private func content(_ text: [UInt8], structured: [UInt8]?, isError: Bool) -> [UInt8] {
        ResultText.object(revision, server) { json in
            json.list("content", [text]) { text, json in
                json.pair("type", "text")
                json.pair("text", utf8: text)
            }
            if let structured, revision >= .june2025 {
                json.key("structuredContent")
                json.value(json: structured)
            }
            json.pair("isError", isError)
        }
    }
}
