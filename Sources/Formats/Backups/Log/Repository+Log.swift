import DataFiles
import Raft
import Replay
import StateMachine

// The objects of continuous backup: docs/internals/backups.md#continuous-backup.
extension Repository {
    /// A bundle ends with the chunk that reaches this size.
    static let bundleBytes: Int = 32 << 20

    /// Stores the page's chunks, and then the page: a listed segment never lacks a bundle.
    /// - Parameter renew: called after each bundle, and before a chunk is recorded as missing.
    /// - Returns: the number of chunks that the cluster could not supply.
    func addSegment(
        _ response: LogResponse, as name: SegmentName, from cluster: any LiveLog, renew: () throws -> Void
    )
        throws -> Int
    {
        var numbers: [UInt64] = []
        var count: UInt64 = 0
        var open: (object: any PendingObject, size: Int)?
        func commit() throws {
            guard let (object, _) = open.take() else { return }
            count += 1
            try object.commit(as: Segment.bundleName(of: name, number: count), in: .bundles)
            try renew()
        }
        try cluster.download(response.page.chunks) { _, bytes in
            numbers.append(bytes == nil ? 0 : count + 1)
            guard let bytes else { return }
            let (object, size) = try open ?? (store.newObject(), 0)
            try object.append(bytes)
            open = (object, size + bytes.count)
            if size + bytes.count >= Repository.bundleBytes { try commit() }
        }
        try commit()
        if numbers.contains(0) { try renew() }
        let object: any PendingObject = try store.newObject()
        try Segment.write(page: response.bytes, bundles: numbers, to: object)
        try object.commit(as: "\(name)", in: .log)
        return numbers.count { $0 == 0 }
    }

    /// The bytes of some segments, or the reason why there are none.
    func download(_ segments: some Sequence<SegmentName>) throws -> [String: Result<[UInt8], DamagedObject>] {
        var objects: [String: Result<[UInt8], DamagedObject>] = [:]
        try store.read(Listing(uniqueKeysWithValues: segments.map { ("\($0)", 0) }), in: .log) { name, source in
            var damage: [DamagedObject] = []
            let bytes: [UInt8]? = try source.flatMap { try Repository.noting(&damage, $0.readAll) }
            objects[name] = bytes.map(Result.success) ?? .failure(damage.first ?? DamagedObject(.log, name, .missing))
        }
        return objects
    }

    /// - Parameter download: a result of ``download(_:)``; `nil` to read it now.
    /// - Throws: ``DamagedObject``, or an error of the store.
    func segment(_ name: SegmentName, from download: Result<[UInt8], DamagedObject>? = nil) throws -> Segment {
        // Only the transfer may have corrupted it.
        if case .success(let bytes) = download, let segment = try Segment(bytes, named: name) { return segment }
        guard let bytes = try self.download([name])["\(name)"]?.get(), let segment = try Segment(bytes, named: name)
        else { throw DamagedObject(.log, "\(name)", .corrupt) }
        return segment
    }

    /// Reads chunks from their bundles, and calls `body` for each intact one.
    /// - Returns: the damaged bundles.
    func readBundles(_ chunks: [(chunk: Chunk, place: Segment.Place)], _ body: (Chunk, [UInt8]) throws -> Void) throws
        -> [DamagedObject]
    {
        var remaining = Dictionary(grouping: chunks, by: \.place.bundle)
        var damage: [DamagedObject] = []
        // Twice, since only the transfer may have corrupted one.
        for _ in 0..<2 where !remaining.isEmpty {
            damage = []
            let sizes: Listing = remaining.mapValues { UInt64($0.map { $0.place.offset + $0.chunk.size }.max() ?? 0) }
            try store.read(sizes, in: .bundles) { name, source in
                progress("\(remaining.count) bundles to read")
                guard let source else { return damage.append(DamagedObject(.bundles, name, .missing)) }
                guard let bundle = try Repository.noting(&damage, source.readAll) else { return }
                remaining[name] = try remaining[name]?.filter { chunk, place in
                    let bytes: [UInt8] = Array(bundle.dropFirst(place.offset).prefix(chunk.size))
                    guard chunk.matches(bytes) else { return true }
                    try body(chunk, bytes)
                    return false
                }
                guard remaining[name]?.isEmpty == true else {
                    return damage.append(DamagedObject(.bundles, name, .corrupt))
                }
                remaining[name] = nil
            }
        }
        return damage
    }

    /// Removes segments, and their bundles and lists.
    /// - Parameter segments: a listing of their folder.
    /// - Parameter isExpired: takes a chain, and the last entry of an object.
    /// - Returns: the removed segments and bundles.
    func removeLog(_ segments: Listing, isDryRun: Bool, where isExpired: (ClusterID, UInt64, LogIndex) -> Bool) throws
        -> Listing
    {
        var removed: Listing = [:]
        // The segments first, so that none lacks a bundle.
        for folder in [Folder.log, .bundles] {
            let expired: Listing = try (folder == .log ? segments : store.list(folder)).filter { name, _ in
                // This includes the remains of interrupted uploads.
                SegmentName(String(name.prefix { $0 != "." })).map { isExpired($0.cluster, $0.chain, $0.end.revision) }
                    == true
            }
            if !isDryRun { try store.remove(Array(expired.keys), in: folder) }
            for (name, size) in expired { removed["\(folder)/\(name)"] = size }
        }
        guard !isDryRun else { return removed }
        // The newest lists stay as long as their chain, since they show how far it was shipped.
        let lists: [String] = SegmentList.Name.chains(in: try store.list(.lists)).flatMap { chain in
            chain.enumerated().filter { place, name in
                isExpired(name.cluster, name.chain, chain.dropFirst(place + Self.precedingLists).first?.first ?? .max)
            }.map { "\($1)" }
        }
        try store.remove(lists, in: .lists)
        return removed
    }
}
