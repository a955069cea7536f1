/// Input: parses the client's bytes into requests.
extension ServerConnection {
    /// Parses bytes from the client.
    public mutating func receive(_ bytes: Span<UInt8>, now: UInt64) -> [Event] {
        guard input == .open else { return [] }
        guard heldRequest == nil, heldInput.isEmpty else {
            heldInput.append(bytes, in: 0..<bytes.count)
            return canResume ? resume(now: now) : []
        }
        var offset = 0
        let events = parse(bytes, from: &offset, now: now)
        if input == .open, !isDrained { heldInput.append(bytes, in: offset..<bytes.count) }
        return events
    }

    /// Parses input that was held back, once enough requests are answered.
    public mutating func resume(now: UInt64) -> [Event] {
        var bytes: [UInt8] = []
        swap(&bytes, &heldInput)
        guard let request = heldRequest else { return receive(bytes.span, now: now) }
        heldRequest = nil
        return [admit(request)] + receive(bytes.span, now: now)
    }

    /// To be called when the client has closed its sending side. Its requests are still answered.
    public mutating func receiveEnd() {
        guard input == .open else { return }
        if isReadingParts {
            // discarded: the handler learns of it when the connection closes
            _ = reject(.badRequest("the request body is shorter than its declared length"))
        } else {
            input = .ended
        }
        emit()
    }

    private mutating func parse(_ bytes: Span<UInt8>, from offset: inout Int, now: UInt64) -> [Event] {
        var events: [Event] = []
        let wasInHead = parser.phase == .head
        do throws(HTTPParseError) {
            while input == .open, hasRoom, !isDrained {
                if parser.isInParts {
                    guard let part = try parsePart(bytes, from: &offset) else { break }
                    events.append(part)
                    continue
                }
                guard let event = try parser.next(bytes, from: &offset) else { break }
                switch event {
                case .needContinue: owesContinue = true
                case .request(let request):
                    if mustWait(request) { heldRequest = request } else { events.append(admit(request)) }
                }
            }
        } catch {
            events.append(reject(error))
        }
        // The deadline of a head counts from its first byte, every other deadline from the last byte.
        if !(wasInHead && parser.phase == .head && events.isEmpty) { waitingSince = now }
        emit()
        return events
    }

    private func mustWait(_ request: HTTPRequest) -> Bool {
        !limits.runsUnsafeInParallel && !request.method.isSafe && !isAnswered
    }

    private mutating func admit(_ request: HTTPRequest) -> Event {
        owesContinue = false
        let id = RequestID(sequence: firstSequence + UInt64(slots.count))
        slots.append(
            Slot(
                isHead: request.method == .head, isHTTP10: request.version == .http10, keepAlive: request.keepAlive,
                isSafe: request.method.isSafe, mayStream: request.mayStream, headers: request.responseHeaders))
        if !request.keepAlive, !request.comesInParts { input = .ignored }
        return .request(id, request)
    }

    mutating func reject(_ error: HTTPParseError) -> Event {
        // The refusal takes the place of that request's response.
        if isReadingParts { slots.removeLast() }
        owesContinue = false
        input = .ignored
        let response = refusal?(error, parser.partial) ?? error.response
        slots.append(
            Slot(
                isHead: false, isHTTP10: false, keepAlive: false, isSafe: true, mayStream: false,
                headers: parser.partial?.responseHeaders ?? [], response: response))
        return .rejected(error)
    }
}
