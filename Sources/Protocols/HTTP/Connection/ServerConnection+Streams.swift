import Bytes

/// Streams: responses that are written in parts.
extension ServerConnection {
    /// Answers a request with a stream: the head now, the body by `write`, the end by `endStream`. A body of unknown length is chunked (RFC 9112, section
    /// 7.1); for HTTP/1.0 it ends with the connection. The response to HEAD ends after its head.
    ///
    /// - Parameters:
    ///   - head: a response without a body, with a status that allows one.
    ///   - length: of the body in bytes, if it is known: exactly as many must be written.
    /// - Returns: false if the request was answered before or its connection has ended; then nothing happens.
    @discardableResult
    public mutating func startStream(_ id: RequestID, _ head: HTTPResponse, length: Int? = nil, now: UInt64) -> Bool {
        invariant(head.status.allowsBody && head.body.isEmpty, "a stream of status \(head.status.code)")
        guard let index = slotIndex(of: id), !slots[index].isBegun else { return false }
        let isHead = slots[index].isHead
        slots[index].mayStream = true
        slots[index].stream = OutgoingStream(length: length, hasEnded: isHead)
        slots[index].streamHead = head
        if index == 0 { emit() }
        if isHead { answered(now: now) }
        return true
    }

    /// Appends to the body of a stream. Bytes are always accepted; while the stream is not writable they are buffered here.
    ///
    /// - Returns: false if the stream or its connection has ended; then nothing happens.
    @discardableResult
    public mutating func write(_ id: RequestID, _ bytes: [UInt8]) -> Bool {
        guard let index = openStream(id) else { return false }
        let isChunk = slots[index].isChunked
        if slots[index].stream?.hasBegun ?? false {
            output.appendPart(bytes, isChunk: isChunk)
        } else {
            slots[index].held.appendPart(bytes, isChunk: isChunk)
        }
        return true
    }

    /// As ``write(_:_:)``, for one part in pieces, which are not copied.
    @discardableResult
    public mutating func write(_ id: RequestID, pieces: [[UInt8]]) -> Bool {
        guard let index = openStream(id), slots[index].stream?.hasBegun == true, pieces.byteCount > 0 else {
            return write(id, Array(pieces.joined()))
        }
        let isChunk: Bool = slots[index].isChunked
        if isChunk { output += "\(String(pieces.byteCount, radix: 16))\r\n".utf8 }
        appendOutput(pieces)
        if isChunk { output += "\r\n".utf8 }
        return true
    }

    /// Ends a stream. The connection stays open, unless this was its last response.
    ///
    /// - Parameter isComplete: false omits the last chunk, and ends the connection.
    /// - Returns: false if the stream or its connection has ended; then nothing happens.
    @discardableResult
    public mutating func endStream(_ id: RequestID, isComplete: Bool = true, now: UInt64) -> Bool {
        guard let index = openStream(id) else { return false }
        slots[index].stream?.hasEnded = true
        slots[index].stream?.isComplete = isComplete
        if index == 0 { emit() }
        answered(now: now)
        return true
    }

    /// True while the stream has not ended.
    public func isOpen(_ id: RequestID) -> Bool { openStream(id) != nil }

    /// True if all earlier responses are encoded and fewer than `limits.outputBytes` are waiting to be sent.
    /// Mutating, so that a call on a stored connection does not copy it.
    public mutating func isWritable(_ id: RequestID) -> Bool {
        guard let index = slotIndex(of: id), outputBytes < limits.outputBytes else { return false }
        return slots[index].stream?.isUnderWay == true
    }

    /// Encodes what is there of a stream that answers the first request.
    /// - Returns: true if the stream has ended and is completely encoded.
    mutating func emitStream() -> Bool {
        slots[0].stream?.isUnderWay != true && emitStreamEnds()
    }

    /// Not inlined, or the slot would be copied for every part of a body.
    @inline(never)
    private mutating func emitStreamEnds() -> Bool {
        guard let stream = slots[0].stream else { return false }
        let slot = slots[0]
        if let head = slots[0].streamHead.take() {
            // What the head says holds: a client that was not told of a close sends its next request as soon as the stream ends.
            let closes = closes(slot, head) || slot.isHTTP10
            slots[0].keepAlive = !closes
            slots[0].stream?.hasBegun = true
            ResponseEncoder.appendHead(
                head, slot.headers, commonHeaders, length: stream.length, isChunked: slot.isChunked,
                connection: closes ? .close : .goesOn,
                to: &output)
            output.append(contentsOf: slot.held)
            slots[0].held = []
        }
        guard stream.hasEnded else { return false }
        if slot.isChunked, !slot.isHead, stream.isComplete { output.append(contentsOf: "0\r\n\r\n".utf8) }
        let isLast = !slots[0].keepAlive || !stream.isComplete
        removeFirstSlot()
        if isLast { finish() }
        return true
    }

    private func openStream(_ id: RequestID) -> Int? {
        guard let index = slotIndex(of: id), slots[index].stream?.hasEnded == false else { return nil }
        return index
    }
}

extension [UInt8] {
    /// Appends a part of a body. An empty part adds nothing, since an empty chunk would end the body.
    mutating func appendPart(_ part: [UInt8], isChunk: Bool) {
        // Spares a large part its copy.
        if isEmpty, !isChunk { return self = part }
        guard isChunk, !part.isEmpty else { return append(contentsOf: part) }
        append(atMost: part.count + 20) { chunk in
            chunk.appendHex(UInt64(part.count), digitCount: 16 - part.count.leadingZeroBitCount / 4)
            chunk.append("\r\n")
            chunk.append(part.span)
            chunk.append("\r\n")
        }
    }
}
