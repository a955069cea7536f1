import Bytes

/// The value of a job's waiting, running or failed key: a JSON object. An absent or invalid member counts as 0, false or
/// empty, so a damaged value loses only its counts.
public struct JobProgress: Sendable, Equatable {
    public internal(set) var failures: UInt64 = 0
    public internal(set) var deaths: UInt64 = 0
    /// The number of times that an operator has retried it.
    public internal(set) var retries: UInt64 = 0
    /// The fencing token of the present or last attempt.
    public internal(set) var token: UInt64 = 0
    /// The name of the lease, while it runs.
    public internal(set) var lease: String = ""
    public internal(set) var worker: String = ""
    /// True if its worker holds no other job; in a waiting key, if it has died so.
    var isAlone: Bool = false
    /// True if it was cancelled while it ran, and its handler may not have ended yet.
    public internal(set) var isCancelled: Bool = false
    /// The time at which a running job was due, or a failed one set aside: Unix time in microseconds.
    var time: UInt64 = 0
    /// The time at which a running job was claimed, in the same unit.
    var started: UInt64 = 0
    /// The last error.
    public internal(set) var reason: String = ""

    init() {}

    init(_ value: [UInt8]) {
        // discarded: see the type's description
        guard value.count > 2, let object = (try? JSONParser.parse(value, tolerance: .surrogates))?.object else {
            return
        }
        func number(_ name: String) -> UInt64 {
            object[name]?.uint64.flatMap { $0 <= QueueLayout.latestTime ? $0 : nil } ?? 0
        }
        failures = number("failures")
        deaths = number("deaths")
        retries = number("retries")
        token = object["token"]?.uint64 ?? 0
        lease = object["lease"]?.string ?? ""
        worker = object["worker"]?.string ?? ""
        isAlone = object["alone"]?.bool ?? false
        isCancelled = object["cancelled"]?.bool ?? false
        time = number("time")
        started = number("started")
        reason = object["reason"]?.string ?? ""
    }

    /// The part that remains when the job no longer runs.
    var ended: JobProgress {
        var progress = JobProgress()
        progress.failures = failures
        progress.deaths = deaths
        progress.retries = retries
        progress.token = token
        progress.reason = reason
        return progress
    }

    var encoded: [UInt8] {
        var json = JSONWriter(reserving: lease.isEmpty ? 0 : 96 + lease.utf8.count + worker.utf8.count)
        func add(_ name: StaticString, _ value: JSONValue, unless isAbsent: Bool) {
            guard !isAbsent else { return }
            json.key(constant: name)
            value.write(to: &json)
        }
        json.beginObject()
        add("failures", JSONValue(failures), unless: failures == 0)
        add("deaths", JSONValue(deaths), unless: deaths == 0)
        add("retries", JSONValue(retries), unless: retries == 0)
        add("token", JSONValue(token), unless: token == 0)
        add("lease", .string(lease), unless: lease.isEmpty)
        add("worker", .string(worker), unless: worker.isEmpty)
        add("alone", true, unless: !isAlone)
        add("cancelled", true, unless: !isCancelled)
        add("time", JSONValue(time), unless: time == 0)
        add("started", JSONValue(started), unless: started == 0)
        add("reason", .string(reason), unless: reason.isEmpty)
        json.endObject()
        return json.bytes
    }
}

/// The key that gives a job its state.
struct JobEntry {
    let id: [UInt8]
    let key: [UInt8]
    let revision: UInt64
    /// The time at which a waiting job is due: Unix time in microseconds. 0 in other states.
    let due: UInt64
    let progress: JobProgress

    init(id: [UInt8], key: [UInt8], _ stored: Versioned, due: UInt64 = 0) {
        self.id = id
        self.key = key
        self.due = due
        revision = stored.revision
        progress = JobProgress(stored.value)
    }
}
