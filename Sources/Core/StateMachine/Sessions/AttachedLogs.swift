import Bytes

/// The logs under `NAME/@raftd/` that a delete of the log `NAME` takes along: a conversation's replies, their pointer
/// with the pending messages, and a paused run.
///
/// An application may use any name. So a log counts only if it has both the name and the contents of an attachment.
public struct AttachedLogs: Sendable, Equatable {
    public var replies = true
    public var pointer = true
    public var paused = true
    /// The epoch of a paused run that the sender has recognized. Apply cannot read its first entry once that is archived.
    public var pausedEpoch: UInt64?

    public init() {}

    /// Those of a log that the rules may write.
    public func narrowed(of name: [UInt8], to rules: AccessRules) -> AttachedLogs {
        var logs = self
        logs.replies = replies && rules.mayWriteAll(.sessions, prefix: Self.replyPrefix(of: name))
        logs.pointer = pointer && rules.mayWrite(.sessions, Self.pointerLog(of: name))
        logs.paused = paused && rules.mayWrite(.sessions, Self.pausedLog(of: name))
        return logs
    }

    public static func pausedLog(of name: [UInt8]) -> [UInt8] { name + "/@raftd/paused".utf8 }
    fileprivate static func pointerLog(of name: [UInt8]) -> [UInt8] { name + "/@raftd/replies".utf8 }
    fileprivate static func replyPrefix(of name: [UInt8]) -> [UInt8] { name + "/@raftd/replies/".utf8 }

    /// True for the entry with which a paused run begins.
    public static func beginsPausedRun(_ entry: LoggedSessionEntry) -> Bool {
        guard entry.index == 0, let data = entry.message?.data,
            // discarded: what is no JSON is an application's
            let object = (try? JSONParser.parse(Array(data), tolerance: .surrogates))?.object
        else { return false }
        return ["after", "calls", "is_encrypted"].allSatisfy { object[$0] != nil }
    }
}

extension StateMachine {
    /// The names of the existing logs that are attached to `name`.
    func names(of attached: AttachedLogs, to name: [UInt8]) -> [[UInt8]] {
        var found: [[UInt8]] = []
        let pausedName = AttachedLogs.pausedLog(of: name)
        if attached.paused, let log = sessionLogs.get(pausedName), log.first == 0, !log.isEmpty,
            log.epoch == attached.pausedEpoch
                || log.firstResident == 0 && AttachedLogs.beginsPausedRun(log.entry(at: 0))
        {
            found.append(pausedName)
        }
        let pointerName = AttachedLogs.pointerLog(of: name)
        if attached.pointer, let log = sessionLogs.get(pointerName), case let names = log.stateNames,
            names.contains("pending_ttl")
                || log.next == 0 && log.header.ttl > 0 && names.isSubset(of: ["reply", "decisions"])
        {
            found.append(pointerName)
        }
        guard attached.replies else { return found }
        let prefix = AttachedLogs.replyPrefix(of: name)
        sessionLogs.logs.forEach(from: prefix) { name, log in
            guard name.starts(with: prefix) else { return false }
            if log.stateNames.isSuperset(of: ["timeout", "keep_partial"]) { found.append(name) }
            return true
        }
        return found
    }
}

extension SessionLog {
    fileprivate var stateNames: Set<String> {
        var names: Set<String> = []
        header.state.forEach { name, _ in names.insert(String(decoding: name, as: UTF8.self)) }
        return names
    }
}

extension Operation {
    /// The same operation with other attached logs, if it deletes a log with some.
    public func replacingAttachedLogs(_ replace: (SessionCommand, AttachedLogs) -> AttachedLogs?) -> Operation {
        switch self {
        case .session(var command):
            guard let attached = command.attached else { return self }
            command.attached = replace(command, attached)
            return .session(command)
        case .underLease(let claim, let ends, let inner):
            return .underLease(claim, ends: ends, inner.replacingAttachedLogs(replace))
        default: return self
        }
    }

    /// The command, if the operation deletes a log with its attached logs.
    @inline(__always)
    public var deletionWithAttachedLogs: SessionCommand? {
        switch self {
        case .session(let command), .underLease(_, _, .session(let command)): command.attached == nil ? nil : command
        default: nil
        }
    }
}

// The bytes: three flags (u8) for replies, pointer and paused, and a flag before the epoch (u64).
extension AttachedLogs: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        for flag in [replies, pointer, paused] { writer.append(flag: flag) }
        pausedEpoch.encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        replies = try reader.readFlag()
        pointer = try reader.readFlag()
        paused = try reader.readFlag()
        pausedEpoch = try reader.readFlag() ? try reader.readUInt64() : nil
    }
}
