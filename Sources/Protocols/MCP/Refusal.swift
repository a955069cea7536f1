import Bytes
import StateMachine

/// The answers to messages that are refused as a whole: the cluster cannot serve them now, or they are too large.
///
/// Clients of revisions with a handshake take any HTTP status but 2xx for the end of their session, so they find the error in the answer.
public enum Refusal {
    /// - Returns: `nil` if the text has no request, so that nothing waits for an answer.
    /// - Throws: if the text is no JSON.
    public static func answer(to text: [UInt8], _ error: RPCError) throws(RPCFailure) -> [UInt8]? {
        // Parsing all of a large request would hold up the event loop, and only its id and method matter.
        let skimmed: [UInt8]? = text.count > JSONParser.inlineBytes ? RPCText.skim(text) : nil
        let document = try RPCText.document(skimmed ?? text, maxValues: 16_384)
        let messages: ArraySlice<JSONValue> = (document.array ?? [document]).prefix(RPCBatch.maximumCount)
        // discarded: what is no message has no answer
        let requests = messages.compactMap { (try? RPCMessage($0))?.request }
        let answers = requests.map { RPCText.answer($0.id, reply(to: $0, error)) }
        return document.array == nil || answers.isEmpty ? answers.first : RPCText.batch(answers)
    }

    /// A tool call gets a result, which the model reads.
    public static func reply(to request: RPCRequest, _ error: RPCError) -> Reply {
        guard request.method == "tools/call" else { return .error(error) }
        return ToolResult(revision: .november2025, server: Implementation(version: Version.current)).refused(error)
    }
}
