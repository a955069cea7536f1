import Bytes
import HTTP
import StateMachine

/// The position of a reader after a batch of entries, as headers or as a `control` event.
struct StreamControl {
    private let offset: [UInt8]
    private let isUpToDate: Bool
    /// These two are reported only after the last entry.
    let closure: SessionClosure?
    let isWriterLost: Bool

    init(at position: StreamOffset, of log: SessionView) {
        offset = position.utf8
        isUpToDate = position.next == log.indexes.upperBound
        closure = isUpToDate ? log.closure : nil
        isWriterLost = isUpToDate && log.isWriterLost
    }

    /// - Parameter cursor: `nil` unless the request is a long poll.
    func headers(cursor: String?) -> [HTTPHeader] {
        var headers =
            ServerSentEvents.head.headers + [HTTPHeader("Stream-Next-Offset", String(decoding: offset, as: UTF8.self))]
        if let cursor {
            headers.append(HTTPHeader("Stream-Cursor", closure == nil ? cursor : StreamRequest.finalCursor))
        }
        if isUpToDate { headers.append(HTTPHeader("Stream-Up-To-Date", "true")) }
        if isWriterLost { headers.append(HTTPHeader("Stream-Writer", "lost")) }
        guard let closure else { return headers }
        headers.append(HTTPHeader("Stream-Closed", "true"))
        if closure.isStopped { headers.append(HTTPHeader("Stream-Stopped", "true")) }
        if let reason = closure.reason {
            headers.append(HTTPHeader("Stream-Close-Reason", RequestTarget.percentEncoded(reason)))
        }
        return headers
    }

    /// Ends a `data` event. It has its own id, since a client may disconnect before the `control` event.
    func appendDataID(to text: inout [UInt8]) { appendID(isLast: false, to: &text) }

    func appendEvent(cursor: String, to text: inout [UInt8]) {
        text += "event: control\ndata: ".utf8
        ServerSentEvents.appendJSON(to: &text) { json in json.object { write(cursor: cursor, to: &$0) } }
        appendID(isLast: closure != nil, to: &text)
    }

    private func write(cursor: String, to json: inout JSONWriter) {
        json.pair("streamNextOffset", utf8: offset)
        if isUpToDate { json.pair("upToDate", true) }
        if isWriterLost { json.pair("writerLost", true) }
        guard let closure else { return json.pair("streamCursor", cursor) }
        json.pair("streamClosed", true)
        if closure.isStopped { json.pair("stopped", true) }
        if let reason = closure.reason { json.pair("closeReason", utf8: reason) }
    }

    private func appendID(isLast: Bool, to text: inout [UInt8]) {
        text += "\nid: ".utf8
        text += offset
        if isLast { text += StreamOffset.endSuffix.utf8 }
        text += "\n\n".utf8
    }
}
