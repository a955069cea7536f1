import Bytes

/// A change of one job queue.
public struct QueueCommand: Sendable, Equatable {
    /// The most jobs that one command adds, takes, finishes or cancels.
    public static let maximumJobs = 1000

    public enum Action: Sendable, Equatable {
        case add([NewJob])
        /// Records the outcomes of attempts, and then takes due jobs.
        case claim(JobClaim, outcomes: [AttemptOutcome])
        /// Queues a failed job again, if the condition holds for the revision of its failed key.
        case retry(id: [UInt8], Condition)
        /// Deletes one job, if the condition holds for the revision of the key that gives it its state.
        case cancel(id: [UInt8], Condition)
        /// Deletes up to ``maximumJobs`` jobs whose IDs have a prefix.
        case cancelAll(prefix: [UInt8])
    }

    public let queue: QueueLayout
    public let action: Action

    public init(_ queue: QueueLayout, _ action: Action) {
        self.queue = queue
        self.action = action
    }

    /// Only new jobs count against `--max-state-size`, so that a full cluster can drain.
    public var addsJobs: Bool { if case .add = action { true } else { false } }

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch action {
        case .add(let jobs): jobs.reduce(0) { $0 + 2 * (queue.root.count + $1.id.count + 128) + $1.record.count }
        case .claim(let claim, let outcomes):
            outcomes.reduce(queue.root.count + claim.worker.count) { $0 + 24 + $1.id.count + $1.reason.utf8.count }
        case .retry(let id, _), .cancel(let id, _), .cancelAll(let id): queue.root.count + id.count
        }
    }

    /// The most jobs that it may change.
    var jobCount: Int {
        switch action {
        case .add(let jobs): jobs.count
        case .claim(let claim, let outcomes): Int(claim.count) + outcomes.count
        case .retry, .cancel: 1
        case .cancelAll: Self.maximumJobs
        }
    }
}

public struct NewJob: Sendable, Equatable {
    /// The longest delay, in seconds.
    public static let maximumDelay: UInt64 = 1_000_000_000

    public let id: [UInt8]
    /// A JSON object with the member `data`.
    public let record: [UInt8]
    public let delayMilliseconds: UInt64
    /// True if it takes the place of a waiting or running job with its ID.
    public let replaces: Bool

    public init(id: [UInt8], record: [UInt8], delayMilliseconds: UInt64 = 0, replaces: Bool = false) {
        self.id = id
        self.record = record
        self.delayMilliseconds = delayMilliseconds
        self.replaces = replaces
    }
}

/// A worker's request for jobs, with its settings.
public struct JobClaim: Sendable, Equatable {
    public let worker: [UInt8]
    /// The most jobs to take.
    public var count: UInt64 = 1
    public var leaseMilliseconds: UInt64 = 10_000
    /// The number of failures at which a job is set aside. With the default backoff, they take over eight minutes.
    public var attempts: UInt64 = 10
    /// The delay after the first failure.
    public var backoffMilliseconds: UInt64 = 1000
    /// The most jobs that the worker runs at a time.
    public var concurrency: UInt64 = 16

    public init(worker: [UInt8]) { self.worker = worker }
}

/// A worker's report on one attempt.
public struct AttemptOutcome: Sendable, Equatable {
    /// The longest reason, in Unicode scalars.
    public static let maximumReasonCount = 1000

    public enum Result: UInt8, Sendable, CaseIterable {
        case done = 1
        /// A failure, which is retried while the job has attempts.
        case error
        /// A failure that sets the job aside.
        case fatal
        /// The job is handed back, and nothing is counted.
        case release
        case died
        /// The handler of a cancelled job is still running.
        case stopping
    }

    public let id: [UInt8]
    public let token: UInt64
    public let result: Result
    public let reason: String
    /// Replaces the backoff.
    public let delayMilliseconds: UInt64?

    public init(id: [UInt8], token: UInt64, _ result: Result, reason: String = "", delayMilliseconds: UInt64? = nil) {
        self.id = id
        self.token = token
        self.result = result
        self.reason = String(reason.unicodeScalars.prefix(Self.maximumReasonCount))
        self.delayMilliseconds = delayMilliseconds
    }
}

// The bytes of a change of a queue. Numbers are u64, little-endian; a text or a list follows its length, a varint; an
// optional number follows a flag (u8).
//
//     queue          text
//     kind           u8   1: add, 2: claim, 3: retry, 4: cancel, 5: cancelAll
//       add          n × (id, record, delay, replaces u8)
//       claim        worker, count, lease time, attempts, backoff, concurrency,
//                    n × (id, token, result u8, reason, optional delay)
//       retry, cancel   id, condition as in Condition.swift
//       cancelAll    prefix
extension QueueCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(queue.name)
        switch action {
        case .add(let jobs): writer.append(kind: 1, Counted(jobs))
        case .claim(let claim, let outcomes):
            writer.append(
                kind: 2, claim.worker, claim.count, claim.leaseMilliseconds, claim.attempts, claim.backoffMilliseconds,
                claim.concurrency, Counted(outcomes))
        case .retry(let id, let condition): writer.append(kind: 3, id, condition)
        case .cancel(let id, let condition): writer.append(kind: 4, id, condition)
        case .cancelAll(let prefix): writer.append(kind: 5, prefix)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        queue = QueueLayout(try reader.readSegment(limit: QueueLayout.maximumNameCount))
        switch try reader.readUInt8() {
        case 1: action = .add(try reader.readList(minimumSize: 12, NewJob.init(reading:)))
        case 2:
            var claim = JobClaim(worker: try reader.readSegment(limit: QueueLayout.maximumWorkerCount))
            claim.count = try reader.readNumber(atMost: UInt64(Self.maximumJobs))
            claim.leaseMilliseconds = try reader.readLeaseTime()
            claim.attempts = try reader.readUInt64()
            claim.backoffMilliseconds = try reader.readDelay()
            claim.concurrency = try reader.readUInt64()
            action = .claim(claim, outcomes: try reader.readList(minimumSize: 13, AttemptOutcome.init(reading:)))
        case 3: action = .retry(id: try reader.readValidKey(), try Condition(reading: &reader))
        case 4: action = .cancel(id: try reader.readValidKey(), try Condition(reading: &reader))
        case 5: action = .cancelAll(prefix: try reader.readValidKey())
        case let kind: throw .unknown("the change \(kind) of a queue is unknown")
        }
    }
}

extension NewJob: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        id.encode(into: &writer)
        record.encode(into: &writer)
        writer.append(delayMilliseconds)
        writer.append(flag: replaces)
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        id = try reader.readValidKey()
        record = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
        delayMilliseconds = try reader.readDelay()
        replaces = try reader.readFlag()
    }
}

extension AttemptOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        id.encode(into: &writer)
        writer.append(token)
        writer.append(kind: result.rawValue, Array(reason.utf8), delayMilliseconds)
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        id = try reader.readValidKey()
        token = try reader.readUInt64()
        guard let result = Result(rawValue: try reader.readUInt8()) else {
            throw .unknown("an unknown result of a job")
        }
        self.result = result
        reason = try reader.readLengthPrefixedString(maxCount: 4 * Self.maximumReasonCount)
        delayMilliseconds = try reader.readFlag() ? try reader.readDelay() : nil
    }
}

extension ByteReader {
    fileprivate mutating func readSegment(limit: Int) throws(Failure) -> [UInt8] {
        let text = try readLengthPrefixedBytes(maxCount: limit)
        guard QueueLayout.isSegment(text, limit: limit) else {
            throw .malformed("an invalid name of a queue or worker")
        }
        return text
    }

    fileprivate mutating func readNumber(atMost limit: UInt64) throws(Failure) -> UInt64 {
        let number = try readUInt64()
        guard number <= limit else { throw .malformed("\(number) exceeds the limit of \(limit)") }
        return number
    }

    fileprivate mutating func readDelay() throws(Failure) -> UInt64 {
        try readNumber(atMost: NewJob.maximumDelay * 1000)
    }
}
