import Bytes
public import Raft

/// The progress that `raftctl backup --follow` reports (docs/internals/backups.md#continuous-backup). Times are Unix
/// milliseconds of log entries.
public struct Shipment: Sendable, Equatable {
    public static let intervalSeconds: ClosedRange<UInt64> = 1...60

    /// Random, for each process.
    public let shipper: UInt64
    public var host: String
    /// The repository, without credentials.
    public let location: String
    /// The time between two uploads, in milliseconds. All time limits of continuous backup are multiples of it.
    public let interval: UInt64
    /// Identifies a history that was shipped without a gap. A later chain has a greater number.
    public var chain: UInt64 = 0
    /// The last entry that was shipped, or the one before the chain.
    public var through: LogIndex = 0
    /// 0 while the chain is empty.
    public var time: UInt64 = 0
    /// The revision that a backup must reach before the end of the chain can be restored; `nil` once one has.
    public var neededBackup: LogIndex?

    public init(shipper: UInt64, host: String, location: String, interval: UInt64) {
        self.shipper = shipper
        self.host = host
        self.location = location
        self.interval = interval
    }
}

/// The state of continuous backup. Times are Unix milliseconds from the leader's clock.
public struct Shipping: Sendable, Equatable {
    /// The intervals without an upload after which continuous backup is lagging.
    private static let lagIntervals: UInt64 = 24

    public private(set) var latest: Shipment
    /// The time at which `latest` was logged.
    public private(set) var renewedAt: UInt64
    /// The time of the last shipped entry of any chain. Before there is one, the start of continuous backup.
    public private(set) var shippedTime: UInt64
    /// The last entry that can be restored, and its time. Before there is one, 0 and the start.
    public private(set) var restorableRevision: LogIndex = 0
    public private(set) var restorableTime: UInt64

    init(_ shipment: Shipment, now: UInt64) {
        latest = shipment
        renewedAt = now
        shippedTime = now
        restorableTime = now
        record(shipment, now: now)
    }

    /// Ignores the report of a shipper that another has overtaken.
    mutating func record(_ shipment: Shipment, now: UInt64) {
        guard (shipment.chain, shipment.through) >= (latest.chain, latest.through) else { return }
        latest = shipment
        renewedAt = now
        guard shipment.time != 0 else { return }
        shippedTime = shipment.time
        guard shipment.neededBackup == nil else { return }
        restorableRevision = shipment.through
        restorableTime = shipment.time
    }

    public func isLagging(at now: UInt64) -> Bool { now - min(now, shippedTime) > Self.lagIntervals * latest.interval }

    /// True if the shipped log has lacked a backup to continue from for longer than `milliseconds`.
    public func lacksBackup(at now: UInt64, longerThan milliseconds: UInt64) -> Bool {
        latest.neededBackup != nil && now - min(now, restorableTime) > milliseconds
    }
}

// The bytes of both: their fields in order. An optional field follows a flag, text its length.
extension Shipment: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(shipper)
        writer.appendLengthPrefixed(host)
        writer.appendLengthPrefixed(location)
        writer.append(interval, chain, through, time)
        neededBackup.encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(
            shipper: try reader.readUInt64(),
            host: try reader.readLengthPrefixedString(maxCount: BackupState.maximumLocationBytes),
            location: try reader.readLengthPrefixedString(maxCount: BackupState.maximumLocationBytes),
            interval: try reader.readUInt64())
        guard Self.intervalSeconds.contains(interval / 1000) else {
            throw .malformed("a shipper has an interval of \(interval) ms")
        }
        chain = try reader.readUInt64()
        through = try reader.readUInt64()
        time = try reader.readUInt64()
        neededBackup = try reader.readOptionalUInt64()
    }
}

extension Shipping: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        latest.encode(into: &writer)
        writer.append(renewedAt, shippedTime, restorableRevision, restorableTime)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        latest = try Shipment(reading: &reader)
        renewedAt = try reader.readUInt64()
        shippedTime = try reader.readUInt64()
        restorableRevision = try reader.readUInt64()
        restorableTime = try reader.readUInt64()
    }
}
