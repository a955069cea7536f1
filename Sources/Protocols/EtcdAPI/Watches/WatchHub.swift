import API
import Bytes
import Etcd
import StateMachine

/// All watches of etcd's API at a node, without I/O. Each change is looked at once, and makes the watches due that it
/// concerns.
///
/// Progress cannot overtake an event: it is told only when no watch of the stream is due, and both follow from the same
/// keyspace.
final class WatchHub {
    typealias Watch = WatchStream.Watch

    static let maximumWatches = 250_000
    /// The work that is done at once, in messages, in KiB and in hundreds of changes.
    static let sliceWork: Int = 256
    /// The number of closed watches that one slice removes.
    static let sliceRemovals = 2048
    /// The id of a response that is for the whole stream.
    static let noWatch: Int64 = -1

    let keyspace: () -> Keyspace
    let scheduler: any Scheduler
    var index = InterestIndex<Watch>()
    private(set) var streams = IdentitySet<WatchStream>()
    /// Closed streams whose watches are still in the index. They are removed in slices.
    private var closing = Deque<WatchStream>()
    private var awake = Deque<WatchStream>()
    /// The changes up to this revision have made their watches due, and so many of the next revision.
    var routed: Int64 = 0
    var routedOfNext: Int = 0
    var catchUp: CatchUp = CatchUp()
    var largeRevisions: LargeRevisions = LargeRevisions()
    private var isPlanned = false
    private(set) var count = 0

    init(keyspace: @escaping () -> Keyspace, scheduler: any Scheduler) {
        self.keyspace = keyspace
        self.scheduler = scheduler
    }

    // MARK: Requests

    func create(_ request: WatchCreateRequest, on stream: WatchStream) {
        guard !request.keys.isEmpty else { return refuse("mvcc: watcher range is empty", on: stream) }
        guard request.watchID == 0 || stream.watches[request.watchID] == nil else {
            return refuse("mvcc: duplicate watch ID provided on the WatchStream", on: stream)
        }
        guard max(request.key.count, request.rangeEnd.count, request.filters.count) <= 2 * Key.maximumEtcdCount else {
            return refuse(EtcdError.requestTooLarge.message, on: stream)
        }
        guard count < WatchHub.maximumWatches else {
            return refuse("this node has \(count) watches, which is the limit", on: stream)
        }
        let keyspace = keyspace()
        if count == 0 { skipToPresent(of: keyspace) }
        while request.watchID == 0, stream.watches[stream.nextID] != nil { stream.nextID += 1 }
        let id = request.watchID == 0 ? stream.nextID : request.watchID
        if request.watchID == 0 { stream.nextID += 1 }
        let watch = Watch(
            id, request, from: request.startRevision == 0 ? keyspace.revision + 1 : request.startRevision, on: stream)
        stream.watches[id] = watch
        stream.all.insert(watch)
        streams.insert(stream)
        count += 1
        index.add(watch, watch.interest)
        if request.progressNotify { stream.notifiedWatches.insert(watch) }
        if watch.next > keyspace.revision + 1 { stream.futureWatches.insert(watch) }
        // Progress below this revision would set the new watch back.
        if stream.wantedProgress != nil { stream.wantedProgress = keyspace.revision }
        stream.send(to: id, at: keyspace.revision) { $0.created = true }
        guard watch.next >= keyspace.oldestStart else { return endCompacted(watch, keyspace) }
        if watch.next <= horizon { makeDue(watch, from: watch.next) }
    }

    /// Answers a request for a watch that does not come to be.
    func refuse(_ reason: String, on stream: WatchStream) {
        stream.send(to: WatchHub.noWatch, at: keyspace().revision) {
            ($0.created, $0.canceled, $0.cancelReason) = (true, true, reason)
        }
    }

    func cancel(_ id: Int64, on stream: WatchStream) {
        if remove(id, of: stream) { stream.send(to: id, at: keyspace().revision) { $0.canceled = true } }
    }

    func close(_ stream: WatchStream) {
        stream.output = nil
        stream.due = Deque()
        stream.wantedProgress = nil
        stream.unnotifiedCount = 0
        guard streams.remove(stream) else { return }
        closing.append(stream)
        plan()
    }

    private func removeClosedWatches() {
        for _ in 0..<WatchHub.sliceRemovals {
            guard let stream = closing.first else { return }
            if let watch = stream.all.elements.last { remove(watch.id, of: stream) }
            if stream.all.isEmpty { closing.removeFirst() }
        }
    }

    @discardableResult
    private func remove(_ id: Int64, of stream: WatchStream) -> Bool {
        guard let watch = stream.watches.removeValue(forKey: id) else { return false }
        stream.all.remove(watch)
        stream.futureWatches.remove(watch)
        stream.notifiedWatches.remove(watch)
        index.remove(watch, watch.interest)
        count -= 1
        if count == 0 { catchUp.index = nil }
        return true
    }

    func endCompacted(_ watch: Watch, _ keyspace: Keyspace) {
        remove(watch.id, of: watch.stream)
        watch.stream.send(to: watch.id, at: 0) {
            ($0.canceled, $0.compactRevision) = (true, max(1, keyspace.oldestStart))
        }
    }

    // MARK: Turns

    /// Gives a stream a turn: it has something to send, or its client takes more.
    func wake(_ stream: WatchStream) {
        guard !stream.isAwake, stream.hasWork else { return }
        stream.isAwake = true
        awake.append(stream)
        plan()
    }

    func plan() {
        guard !isPlanned else { return }
        isPlanned = true
        scheduler.deferLong { [self] in
            isPlanned = false
            serve()
        }
    }

    /// Does a slice of the work, unless one is planned. Must be called when keys may have changed.
    func serve() {
        guard !isPlanned, count > 0 || !awake.isEmpty || !closing.isEmpty || !largeRevisions.waiting.isEmpty else {
            return
        }
        isPlanned = true
        scheduler.begin("etcd watches")
        removeClosedWatches()
        let keyspace: Keyspace = keyspace()
        route(keyspace)
        var work: Int = 0
        while work < WatchHub.sliceWork, let stream = awake.popFirst() {
            while work < WatchHub.sliceWork, !stream.due.isEmpty, stream.isWritable {
                work += serve(stream.due.removeFirst(), keyspace)
            }
            if !stream.isSuspended { stream.output?.releaseRoom() }
            work += 1 + sendProgress(on: stream, atMost: WatchHub.sliceWork - work)
            stream.isAwake = false
            if stream.isWritable { wake(stream) }
        }
        isPlanned = false
        if !awake.isEmpty || !closing.isEmpty || routed < keyspace.revision { plan() }
        resumeNextStream()
    }
}
