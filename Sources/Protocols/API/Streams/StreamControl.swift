import Bytes
import HTTP
import StateMachine

/// The position of a reader after a batch of entries, as headers or as a `control` event.
struct StreamControl {
    private let offset: StreamOffset
    private let isUpToDate: Bool
    /// These two are reported only after the last entry.
    let closure: SessionClosure?
    let isWriterLost: Bool

    init(at position: StreamOffset, of log: borrowing SessionView) {
        offset = position
        let isUpToDate = position.next == log.indexes.upperBound
        self.isUpToDate = isUpToDate
        closure = isUpToDate ? log.closure : nil
        isWriterLost = log.isWriterLost && isUpToDate
    }

    /// - Parameter cursor: `nil` unless the request is a long poll.
    func headers(cursor: String?) -> [HTTPHeader] {
        var headers =
            ServerSentEvents.head.headers + [HTTPHeader("Stream-Next-Offset", offset.description)]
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

    /// - Parameter cursor: decimal digits.
    func appendEvent(cursor: String, to text: inout [UInt8]) {
        text.append(atMost: 192 + cursor.utf8.count) { output in
            output.append("event: control\ndata: {\"streamNextOffset\":\"")
            offset.write(to: &output)
            output.append("\"")
            if isUpToDate { output.append(#","upToDate":true"#) }
            if isWriterLost { output.append(#","writerLost":true"#) }
            if let closure {
                output.append(#","streamClosed":true"#)
                if closure.isStopped { output.append(#","stopped":true"#) }
            } else {
                output.append(#","streamCursor":""#)
                output.append(utf8: cursor)
                output.append("\"")
            }
        }
        if let reason = closure?.reason {
            text += #","closeReason":"#.utf8
            ServerSentEvents.appendJSON(to: &text) { $0.value(utf8: reason) }
        }
        text.append(UInt8(ascii: "}"))
        appendID(isLast: closure != nil, to: &text)
    }

    private func appendID(isLast: Bool, to text: inout [UInt8]) {
        text.append(atMost: StreamOffset.byteCount + 11) { output in
            output.append("\nid: ")
            offset.write(to: &output)
            if isLast { output.append(utf8: StreamOffset.endSuffix) }
            output.append("\n\n")
        }
    }
}
