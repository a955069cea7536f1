import Bytes

/// The names of one job queue's keys and leases. docs/reference/jobs.md specifies them.
public struct QueueLayout: Sendable, Equatable {
    public static let prefix = Array("queues/".utf8)
    /// The longest name of a queue, in bytes.
    public static let maximumNameCount = 200
    /// The longest name of a worker, in bytes.
    public static let maximumWorkerCount = 128

    static let slash = UInt8(ascii: "/")
    private static let jobs = Array("jobs/".utf8), failed = Array("failed/".utf8), running = Array("live/running/".utf8)
    private static let ready = Array("live/ready/".utf8), delayed = Array("live/delayed/".utf8)
    /// The digits of a due time in a key.
    private static let timeDigits = 16
    static let latestTime: UInt64 = 9_999_999_999_999_999

    public let name: [UInt8]
    /// `queues/NAME/`, the prefix of all its keys and leases.
    public let root: [UInt8]

    public init(_ name: [UInt8]) {
        self.name = name
        root = Self.prefix + name + [Self.slash]
    }

    /// The queue that a key or a lease belongs to.
    public init?(of key: [UInt8]) {
        guard let name = Self.name(in: key) else { return nil }
        self.init(Array(name))
    }

    fileprivate static func name(in key: [UInt8]) -> ArraySlice<UInt8>? {
        guard KeyOrder.key(key, startsWith: prefix), let end = key[prefix.count...].firstIndex(of: slash) else {
            return nil
        }
        return end > prefix.count ? key[prefix.count..<end] : nil
    }

    /// True for text of 1 to `limit` bytes that can be one segment of a key.
    public static func isSegment(_ text: [UInt8], limit: Int) -> Bool {
        (1...limit).contains(text.count) && !text.contains(slash) && Key.isText(text)
    }

    /// False for an ID that no worker could report. Only a client that writes the keys itself can store one.
    static func isJobID(_ id: [UInt8]) -> Bool { (1...Key.maximumCount).contains(id.count) && Key.isText(id) }

    /// True for a waiting key that no API accepts, which a claim of disk format 10 has written. The next one drops it.
    public static func isOverlongWaitingKey(_ key: [UInt8]) -> Bool {
        key.count > Key.maximumEtcdCount && QueueLayout(of: key)?.waitingJob(at: key) != nil
    }

    // MARK: Keys

    public func record(_ id: [UInt8] = []) -> [UInt8] { path(Self.jobs, id) }
    func running(_ id: [UInt8] = []) -> [UInt8] { path(Self.running, id) }
    func failed(_ id: [UInt8] = []) -> [UInt8] { path(Self.failed, id) }

    /// - Parameter position: see ``position(time:id:)``; empty for the prefix of all such keys.
    func waiting(isDelayed: Bool, _ position: [UInt8] = []) -> [UInt8] {
        path(isDelayed ? Self.delayed : Self.ready, position)
    }

    /// `TIME/ID`, by which waiting jobs are ordered.
    /// - Parameter time: Unix time in microseconds.
    static func position(time: UInt64, id: [UInt8]) -> [UInt8] {
        let digits = String(min(time, latestTime)).utf8
        return Array(repeating: UInt8(ascii: "0"), count: timeDigits - digits.count) + digits + [slash] + id
    }

    /// The parts of a waiting job's key; `nil` for any other key. Without a valid time, the job is due.
    /// - Parameter rootCount: the length of its queue's ``root``.
    static func waitingJob(at key: [UInt8], rootCount: Int) -> (id: ArraySlice<UInt8>, time: UInt64)? {
        let rest = key[rootCount...]
        let folder = rest.starts(with: ready) ? ready : delayed
        guard rest.starts(with: folder) else { return nil }
        let position = rest.dropFirst(folder.count)
        let digits = position.prefix(timeDigits).lazy.map { UInt64($0 &- UInt8(ascii: "0")) }
        guard position.dropFirst(timeDigits).first == slash, digits.allSatisfy({ $0 < 10 }) else {
            return (position, 0)
        }
        return (position.dropFirst(timeDigits + 1), digits.reduce(0) { $0 * 10 + $1 })
    }

    func waitingJob(at key: [UInt8]) -> (id: [UInt8], time: UInt64)? {
        Self.waitingJob(at: key, rootCount: root.count).map { (Array($0.id), $0.time) }
    }

    // MARK: Leases

    /// The prefix of the leases of running jobs. Each has the job's ID as its value, and its worker as its owner.
    var leases: [UInt8] { root + "held/".utf8 }
    /// The prefix of the lease of the one job that runs alone.
    var aloneLeases: [UInt8] { root + "held/alone/".utf8 }
    /// The prefix of the leases that keep cancelled jobs listed until their handlers have ended.
    var cancelledLeases: [UInt8] { root + "held/cancelled/".utf8 }

    /// The prefix of a worker's other leases, or of those whose jobs have had so many deaths.
    func leases(of worker: [UInt8], deaths: UInt64? = nil) -> [UInt8] {
        path(Array("held/worker/".utf8), worker + [Self.slash] + (deaths.map { Array("\($0)/".utf8) } ?? []))
    }

    private func path(_ folder: [UInt8], _ rest: [UInt8]) -> [UInt8] {
        var key: [UInt8] = []
        key.reserveCapacity(root.count + folder.count + rest.count)
        key += root
        key += folder
        key += rest
        return key
    }
}

/// Finds the waiting keys of a job by its ID, although they are ordered by time. It follows from the keys.
struct WaitingJobIndex: Sendable {
    /// The waiting keys, each under its queue's root, the job's ID, a zero byte and the rest of the key.
    private var keys = OrderedMap<[UInt8]>()
    /// The name of a queue for each waiting key that it has got. Nodes may differ in this.
    var arrivals = RecentChanges<[UInt8]>()

    /// A cheap test that spares most other keys the call.
    @inline(__always)
    static func mayIndex(_ key: [UInt8]) -> Bool { key.first == UInt8(ascii: "q") }

    mutating func insert(_ key: [UInt8], revision: UInt64?) {
        guard let (name, entry) = Self.entry(for: key) else { return }
        keys.put(entry, key)
        if let revision { arrivals.note(Array(name), at: revision) }
    }

    mutating func remove(_ key: [UInt8]) {
        if let (_, entry) = Self.entry(for: key) { keys.remove(entry) }
    }

    /// The waiting keys of one job, or of up to `limit` jobs whose IDs have a prefix.
    func keys(of id: [UInt8], isPrefix: Bool = false, in queue: QueueLayout, limit: Int = .max) -> [[UInt8]] {
        let prefix = isPrefix ? queue.root + id : queue.root + id + [0]
        var found: [[UInt8]] = []
        keys.forEach(from: prefix) { entry, key in
            guard KeyOrder.key(entry, startsWith: prefix) else { return false }
            found.append(key)
            return found.count < limit
        }
        return found
    }

    private static func entry(for key: [UInt8]) -> (queue: ArraySlice<UInt8>, entry: [UInt8])? {
        guard let name = QueueLayout.name(in: key), case let rootCount = name.endIndex + 1,
            let job = QueueLayout.waitingJob(at: key, rootCount: rootCount)
        else { return nil }
        var entry: [UInt8] = []
        entry.reserveCapacity(key.count + job.id.count + 1)
        entry += key[..<rootCount]
        entry += job.id
        entry.append(0)
        entry += key[rootCount...]
        return (name, entry)
    }
}

extension OrderedMap {
    /// - Complexity: O(log n), and O(1) for each leaf in between.
    func count(prefix: [UInt8]) -> Int { count(from: prefix, to: KeyOrder.end(of: prefix)) }

    /// The first entry with a prefix, from `start` on.
    func first(prefix: [UInt8], from start: [UInt8]? = nil) -> (key: [UInt8], value: Value)? {
        var found: (key: [UInt8], value: Value)?
        forEach(from: start ?? prefix) { key, value in
            if KeyOrder.key(key, startsWith: prefix) { found = (key, value) }
            return false
        }
        return found
    }
}
