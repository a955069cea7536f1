import HTTP

/// Exports from a running cluster through the REST API, so that a token's scopes apply.
public final class ClusterExport {
    /// The most logs whose first pages are requested together. A page has about 4 MiB at most.
    private static let window: Int = 16
    /// For a log that is truncated or trimmed while it is read, and for a file or heap that is replaced.
    static let maximumAttempts: Int = 20

    /// The reason why one heap cannot be read.
    public struct HeapFailure: Error {
        let reason: String

        public init(_ reason: String) { self.reason = reason }
    }

    private struct Log {
        let record: SessionRecord
        let epoch: UInt64?

        init(_ name: [UInt8], _ summary: Fields) throws {
            record = try SessionRecord(name, summary)
            epoch = try summary.number(.epoch)
        }

        var indexes: Range<UInt64> { record.firstIndex..<record.firstIndex + (record.entryCount ?? 0) }
    }

    let cluster: any Cluster
    let selection: Selection
    let writer: ExportWriter
    var heaps: HeapSelection
    /// False until a step has made it matter which heaps the token may read.
    var hasCheckedHeapAccess: Bool = false

    public init(_ selection: Selection, of cluster: any Cluster, to writer: ExportWriter) {
        self.cluster = cluster
        self.selection = selection
        self.writer = writer
        heaps = HeapSelection(selection)
    }

    public func run() throws {
        // First, so that a token without access to keys fails before the long part.
        let revision = selection.includesKeys ? try currentRevision() : nil
        if selection.includesSessions { try exportSessions() }
        if let revision { try exportKeys(after: revision) }
    }

    /// Adds the files that ``run()`` has found.
    /// - Parameter download: throws ``HeapFailure`` if the export can continue without that heap.
    public func exportFiles(_ download: HeapSource) throws {
        for file in writer.files { try export(file, download) }
    }

    private func export(_ file: StoredFile, _ download: HeapSource, attempt: Int = 1) throws {
        do {
            try writer.add(file, from: download)
        } catch let failure as HeapFailure {
            // A client deletes the heap when it replaces or deletes the file.
            let response = try cluster.send(HTTPClientRequest(.get, "/v1/kv/\(file.record.key.percentEncoded)"))
            guard response.status != .notFound else { return }
            guard response.status == .ok else { throw response.failure }
            let record = KeyRecord(key: file.record.key, value: response.body)
            guard let current = StoredFile(record) else { return try writer.add(record) }
            guard current.heap != file.heap else { return try writer.omit(file, because: failure.reason) }
            guard attempt < Self.maximumAttempts else {
                return try writer.omit(file, because: "it was replaced during each read. Export it from a backup")
            }
            try export(current, download, attempt: attempt + 1)
        }
    }

    private func exportSessions() throws {
        if selection.isExact { return try export(try summary(of: selection.prefix), firstPage: nil) }
        try cluster.forEachPage(of: "/v1/sessions?state=true&prefix=\(selection.prefix.percentEncoded)", .sessions) {
            page in
            let logs = try page.items.map { try Log(try $0.text(.name) ?? [], $0) }
            for start in stride(from: 0, to: logs.count, by: Self.window) {
                let window = logs[start...].prefix(Self.window)
                let pages = try cluster.send(window.map { .entries($0.indexes, of: $0.record.name) })
                for (log, page) in zip(window, pages) { try export(log, firstPage: page) }
            }
        }
    }

    private func summary(of name: [UInt8]) throws -> Log? {
        try cluster.send(.summary(of: name)).summary().map { try Log(name, $0) }
    }

    /// - Parameter log: `nil` if it does not exist, or no longer.
    private func export(_ log: Log?, firstPage: HTTPClientResponse?, attempt: Int = 1) throws {
        guard let log, try !copy(log, firstPage: firstPage) else { return }
        guard attempt < Self.maximumAttempts else {
            return writer.omit(
                "the conversation \(log.record.name.shown) was rewritten during each of \(attempt) reads: export it from a backup"
            )
        }
        try export(try summary(of: log.record.name), firstPage: nil, attempt: attempt + 1)
    }

    /// Writes the log as of its summary. Within an epoch an index has one content, so later appends do not matter.
    /// - Returns: false if some of its entries no longer exist.
    private func copy(_ log: Log, firstPage: HTTPClientResponse?) throws -> Bool {
        try writer.beginLog(log.record.name)
        var remaining = log.indexes
        var response = firstPage
        while !remaining.isEmpty {
            let next = try response.take() ?? cluster.send(.entries(remaining, of: log.record.name))
            guard !next.lacksContents else {
                writer.omit(
                    "the conversation \(log.record.name.shown), whose archived entries are on no reachable member")
                return true
            }
            let page = try next.fields(list: .entries)
            guard try page.number(.epoch) == log.epoch, try page.items.first?.number(.index) == remaining.lowerBound
            else { return false }
            for (index, entry) in zip(remaining, page.items) { try writer.add(EntryRecord(entry), at: index) }
            for entry in page.items where entry.isStep { try noteHeaps(of: entry) }
            remaining = remaining.dropFirst(page.items.count)
        }
        try writer.endLog(log.record)
        return true
    }

    private var keyList: String { "/v1/kv?prefix=\(selection.prefix.percentEncoded)" }

    private func currentRevision() throws -> UInt64 {
        try cluster.send(HTTPClientRequest(.get, "\(keyList)&values=false&limit=1")).fields().number(.revision) ?? 0
    }

    /// - Parameter revision: one that the cluster has reached.
    private func exportKeys(after revision: UInt64) throws {
        var ttls = KeyTTLs()
        try ttls.load(from: cluster, prefix: selection.prefix)
        var loadedAt = revision
        try cluster.forEachPage(of: keyList, .entries) { page in
            let revisions = try page.items.map { try $0.number(.revision) ?? 0 }
            if revisions.contains(where: { $0 > loadedAt }) {
                loadedAt = try page.number(.revision) ?? 0
                try ttls.load(from: cluster, prefix: selection.prefix)
            }
            for (item, revision) in zip(page.items, revisions) {
                var record = try KeyRecord(item)
                record.ttl = ttls[record.key, revision]
                if selection.includes(key: record.key) { try writer.add(record) }
            }
        }
    }
}
