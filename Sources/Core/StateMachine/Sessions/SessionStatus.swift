import Bytes

/// The way a session log ended.
public struct SessionClosure: Sendable, Equatable {
    /// A ``Name``.
    public let reason: [UInt8]?
    /// True if the log was closed before its writer had finished.
    public let isStopped: Bool

    public init(reason: [UInt8]? = nil, isStopped: Bool = false) {
        self.reason = reason
        self.isStopped = isStopped
    }
}

/// The writers that may change the entries of a session log (docs/internals/session-logs.md#streams).
public enum SessionStatus: Sendable, Equatable {
    case open
    /// Only the holder of this lease, or a successor once it has ended.
    indirect case bound(LeaseClaim)
    indirect case closed(SessionClosure)

    public var closure: SessionClosure? { if case .closed(let closure) = self { closure } else { nil } }
    public var writer: LeaseClaim? { if case .bound(let claim) = self { claim } else { nil } }

    var byteCount: Int { writer?.name.count ?? closure?.reason?.count ?? 0 }

    /// The rejection of a change of the entries by a caller that is not the writer.
    var rejection: SessionOutcome? {
        switch self {
        case .open: nil
        case .bound: .logHasWriter
        case .closed: .logClosed
        }
    }

    /// - Parameter claim: the held lease under which the write runs.
    func rejection(of write: SessionWrite, under claim: LeaseClaim?, isHeld: (LeaseClaim) -> Bool) -> SessionOutcome? {
        guard write.staged == nil else { return rejection }
        guard write.binds != nil else { return write.messages.isEmpty && write.truncation == nil ? nil : rejection }
        guard let writer else { return rejection }
        return writer == claim || !isHeld(writer) ? nil : rejection
    }

    /// - Precondition: the write is not rejected.
    func after(_ write: SessionWrite, under claim: LeaseClaim?) -> SessionStatus {
        guard closure == nil else { return self }
        if let closure = write.closure {
            let isByOther = writer != nil && (write.binds == nil || claim == nil)
            return .closed(SessionClosure(reason: closure.reason, isStopped: closure.isStopped || isByOther))
        }
        guard let binds = write.binds else { return self }
        guard binds, let claim else { return .open }
        return writer == claim ? self : .bound(claim)
    }
}

// The bytes of a closure: u8 (0: no reason), the reason (length, bytes) if it is 1; stopped u8.
extension SessionClosure: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        reason.encode(into: &writer)
        writer.append(flag: isStopped)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(reason: try reader.readOptionalName(), isStopped: try reader.readFlag())
    }
}
