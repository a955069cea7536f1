/// Bodies of requests that are read in parts, as their handler asks for them: see ``RequestPolicy/takesParts``.
extension ServerConnection {
    /// Asks for the next part of a request's body: `count` bytes, fewer only at its end. It comes as ``Event/part(_:isLast:)``.
    /// Until then nothing is read, and no `100 Continue` is sent.
    ///
    /// - Returns: false if there is no more to read of that request; then nothing happens.
    public mutating func readPart(of id: RequestID, count: Int, now: UInt64) -> Bool {
        guard isReadingParts, slotIndex(of: id) == slots.count - 1 else { return false }
        if parser.wantPart(count) { owesContinue = true }
        waitingSince = now
        emit()
        return true
    }

    /// True while the last request runs and more of its body is to come.
    @inline(__always)
    var isReadingParts: Bool { parser.isInParts && heldRequest == nil && input == .open }

    mutating func parsePart(_ bytes: Span<UInt8>, from offset: inout Int) throws(HTTPParseError) -> Event? {
        guard let part = try parser.nextPart(bytes, from: &offset) else { return nil }
        owesContinue = false
        if !parser.isInParts, slots.last?.keepAlive == false { input = .ignored }
        return .part(part, isLast: !parser.isInParts)
    }

    /// Gives up the rest of the body, and so the connection: its end is not known.
    mutating func abandonBody() {
        (input, owesContinue, heldInput, hasUnreadBody) = (.ignored, false, [], true)
        slots[slots.count - 1].keepAlive = false
    }
}
