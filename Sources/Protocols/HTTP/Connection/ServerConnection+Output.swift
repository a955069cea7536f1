extension ServerConnection {
    /// A request whose response is not completely encoded yet.
    struct Slot {
        let isHead: Bool
        let isHTTP10: Bool
        var keepAlive: Bool
        let isSafe: Bool
        /// True if the response may be a stream. No later request runs before this one is answered.
        var mayStream: Bool
        /// Header fields to add to the response, whatever its status.
        let headers: [HTTPHeader]
        var response: HTTPResponse?
        /// Nil if there is a `response`.
        var stream: OutgoingStream?
        /// The head of the stream, until it is in `output`.
        var streamHead: HTTPResponse?
        /// The encoded parts of the stream that were written while earlier requests had no complete response.
        var held: [UInt8] = []

        /// True once there is a response, or the beginning of one.
        var isBegun: Bool { response != nil || stream != nil }
        /// True once the whole response is there.
        var isComplete: Bool { response != nil || stream?.hasEnded ?? false }

        /// True for a stream of unknown length that the client can take in chunks.
        @inline(__always)
        var isChunked: Bool { !isHTTP10 && stream?.length == nil }

        /// The `Connection` option of a response after which the connection stays open.
        var goesOn: ResponseEncoder.Connection { isHTTP10 ? .keepAlive : .goesOn }
    }

    /// The progress of a response that is written in parts. It has no references, since each part copies it.
    struct OutgoingStream {
        /// The length of the body in bytes, if it is known beforehand.
        let length: Int?
        /// True once the head is in `output`; later parts are appended there directly.
        var hasBegun = false
        /// True once nothing more will be written.
        var hasEnded: Bool
        var isComplete: Bool = true

        /// True between its head and its end.
        var isUnderWay: Bool { hasBegun && !hasEnded }
    }
}

/// Output: encodes responses in the order of their requests.
extension ServerConnection {
    /// Answers a request. The response is sent after those to all earlier requests.
    ///
    /// - Returns: false if the request was answered before or the connection is finished; then nothing happens.
    @discardableResult
    public mutating func respond(_ id: RequestID, _ response: HTTPResponse, now: UInt64) -> Bool {
        guard let index = slotIndex(of: id), !slots[index].isBegun else { return false }
        if isReadingParts, index == slots.count - 1 { abandonBody() }
        if index == 0, outputBytes < limits.outputBytes {
            emit(response, of: slots[0])
        } else {
            slots[index].response = response
        }
        if index == 0 { emit() }
        answered(now: now)
        return true
    }

    /// Restarts the idle time, which counts from the last response.
    mutating func answered(now: UInt64) {
        if parser.phase == .idle { waitingSince = now }
    }

    /// The index of a request whose response is not completely encoded yet.
    func slotIndex(of id: RequestID) -> Int? {
        guard !isFinished, id.sequence >= firstSequence else { return nil }
        let index = Int(id.sequence - firstSequence)
        return index < slots.count ? index : nil
    }

    /// Closes the connection after the next response, which says `Connection: close`. An idle connection stays open, since a request may be
    /// on its way.
    public mutating func windDown() { isWindingDown = true }

    /// Accepts no new request, but lets one that has partly arrived complete. The last response says `Connection: close`; then the
    /// connection ends.
    public mutating func drain() {
        isDraining = true
        if isDrained { (heldRequest, heldInput) = (nil, []) }
        emit()
    }

    /// True if the connection should end once all pending requests are answered.
    @inline(__always)
    private var isLastWanted: Bool {
        isDrained || isWindingDown && parser.phase == .idle && heldRequest == nil && heldInput.isEmpty
    }

    /// True if the connection is draining and no request is partly read.
    @inline(__always)
    var isDrained: Bool { isDraining && parser.phase == .idle }

    /// Encodes the responses whose turn has come, until `limits.outputBytes` are waiting to be sent.
    mutating func emit() {
        guard !isFinished else { return }
        while outputBytes < limits.outputBytes, !slots.isEmpty {
            if let response = slots[0].response {
                emit(response, of: slots[0])
            } else if !emitStream() {
                if isReadingParts, slots.count == 1 { emitContinue() }
                return
            }
            if isFinished { return }
        }
        guard slots.isEmpty else { return }
        if input == .ended || isDrained { return finish() }
        emitContinue()
    }

    private mutating func emitContinue() {
        guard owesContinue else { return }
        owesContinue = false
        output.append(contentsOf: "HTTP/1.1 100 Continue\r\n\r\n".utf8)
    }

    private mutating func emit(_ response: HTTPResponse, of slot: Slot) {
        let closes = closes(slot, response)
        removeFirstSlot()
        let connection = closes ? .close : slot.goesOn
        if let body = response.pieces, response.status.allowsBody {
            ResponseEncoder.appendHead(
                response, slot.headers, commonHeaders, length: response.bodyByteCount, isChunked: false,
                connection: connection,
                to: &output)
            if !slot.isHead { appendOutput(body) }
        } else {
            ResponseEncoder.append(
                response, slot.headers, commonHeaders, isHead: slot.isHead, connection: connection, to: &output)
        }
        if closes { finish() }
    }

    /// True if the response to the first request is the last one of the connection.
    @inline(__always)
    func closes(_ slot: Slot, _ response: HTTPResponse) -> Bool {
        let isLast = slots.count == 1 && (input == .ended || isLastWanted)
        return !slot.keepAlive || response.closesConnection || isLast
    }

    mutating func removeFirstSlot() {
        slots.removeFirst()
        firstSequence += 1
    }

    mutating func finish() {
        isFinished = true
        input = .ignored
        slots = []
        (heldRequest, heldInput) = (nil, [])
    }
}
