import Bytes

/// A change of ``BackupState``. The client chooses a random `id` for each backup, so every command can be retried.
public enum BackupCommand: Sendable, Equatable {
    /// Takes a hold. A backup with an `interval` (milliseconds) sets the schedule, and begins only if it is due.
    case begin(id: UInt64, interval: UInt64?)
    /// Renews a hold, or takes it again after it has expired. `revision` narrows it to the snapshot that was received.
    case renew(id: UInt64, revision: UInt64?)
    /// Releases the hold and records the backup.
    case complete(id: UInt64, revision: UInt64, size: UInt64, location: String, isScheduled: Bool)
    /// Releases the hold.
    case cancel(id: UInt64)
    /// Releases the hold unless it was renewed after the entry `renewedAt`.
    case expire(id: UInt64, renewedAt: UInt64)
    /// Also forgets continuous backup.
    case unschedule
    indirect case ship(Shipment)

    /// The approximate size in memory, in bytes.
    var byteCount: Int {
        switch self {
        case .complete(_, _, _, let location, _): 32 + location.utf8.count
        case .ship(let shipment): 64 + shipment.host.utf8.count + shipment.location.utf8.count
        case .begin, .renew, .cancel, .expire, .unschedule: 16
        }
    }
}

public enum BackupOutcome: UInt8, Sendable {
    case done = 1
    /// The last scheduled backup is recent enough.
    case notDue
    /// Another scheduled backup is running.
    case alreadyRunning
    /// There are ``BackupState/maximumHolds`` holds.
    case tooMany
}

// The bytes of a command: its number, then its fields in order. An optional field follows a flag, text its length.
extension BackupCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .begin(let id, let interval): writer.append(kind: 1, id, interval)
        case .renew(let id, let revision): writer.append(kind: 2, id, revision)
        case .complete(let id, let revision, let size, let location, let isScheduled):
            writer.append(kind: 3, id, revision, size, Array(location.utf8), isScheduled)
        case .cancel(let id): writer.append(kind: 4, id)
        case .expire(let id, let renewedAt): writer.append(kind: 5, id, renewedAt)
        case .unschedule: writer.append(kind: 6)
        case .ship(let shipment): writer.append(kind: 7, shipment)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .begin(id: try reader.readUInt64(), interval: try reader.readOptionalUInt64())
        case 2: self = .renew(id: try reader.readUInt64(), revision: try reader.readOptionalUInt64())
        case 3:
            self = .complete(
                id: try reader.readUInt64(), revision: try reader.readUInt64(), size: try reader.readUInt64(),
                location: try reader.readLengthPrefixedString(maxCount: BackupState.maximumLocationBytes),
                isScheduled: try reader.readFlag())
        case 4: self = .cancel(id: try reader.readUInt64())
        case 5: self = .expire(id: try reader.readUInt64(), renewedAt: try reader.readUInt64())
        case 6: self = .unschedule
        case 7: self = .ship(try Shipment(reading: &reader))
        default: throw .unknown("the backup command \(kind) is unknown")
        }
    }
}

extension BackupOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.append(rawValue) }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        guard let outcome = BackupOutcome(rawValue: number) else {
            throw .malformed("the backup outcome \(number) is unknown")
        }
        self = outcome
    }
}
