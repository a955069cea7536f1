import API
import Etcd
import Replica
import StateMachine

/// The watches of one call.
final class WatchStream {
    /// A place in the history, and no events: a slow client costs nothing.
    final class Watch {
        let id: Int64
        let request: WatchCreateRequest
        unowned let stream: WatchStream
        /// It has all its events before this revision. One that is not due has all that were routed, too.
        var next: Int64
        var isDue = false
        /// True if it had no event since progress was last notified.
        var isQuiet = true

        init(_ id: Int64, _ request: WatchCreateRequest, from next: Int64, on stream: WatchStream) {
            (self.id, self.request, self.next, self.stream) = (id, request, next, stream)
        }

        var interest: Interest {
            Interest([
                AccessRules.Scope(resource: .keys, name: request.keys.commonPrefix, isPrefix: !request.keys.isSingle)
            ])
        }
    }

    /// The size at which the events of a revision are cut, for a watch that allows it.
    fileprivate let fragmentBytes: Int
    fileprivate let isWritable: () -> Bool
    private let output: (WatchResponse) -> Void
    fileprivate var watches: [Int64: Watch] = [:]
    /// The same watches, in a deterministic order.
    fileprivate var all = IdentitySet<Watch>()
    fileprivate var due = FIFO<Watch>()
    fileprivate var nextID: Int64 = 0
    fileprivate var wantsProgress = false
    fileprivate var isAwake = false
    fileprivate var isOpen = true

    init(fragmentBytes: Int, isWritable: @escaping () -> Bool, send: @escaping (WatchResponse) -> Void) {
        (self.fragmentBytes, self.isWritable, output) = (fragmentBytes, isWritable, send)
    }

    fileprivate func send(to id: Int64, at revision: Int64, _ fill: (inout WatchResponse) -> Void = { _ in }) {
        var response = WatchResponse.with(fill)
        (response.watchID, response.header) = (id, .at(revision))
        if isOpen { output(response) }
    }
}

/// All watches of etcd's API at a node, without I/O. Each change is looked at once, and makes the watches due that it concerns.
///
/// Progress cannot overtake an event: it is told only when no watch of the stream is due, and both follow from the same keyspace.
final class WatchHub {
    private typealias Watch = WatchStream.Watch

    static let maximumWatches = 250_000
    /// The work that is done at once, in messages, in KiB and in hundreds of revisions.
    private static let sliceWork = 256
    /// The number of closed watches that one slice removes.
    static let sliceRemovals = 2048
    /// The id of a response that is for the whole stream.
    private static let noWatch: Int64 = -1

    private let keyspace: () -> Keyspace
    /// Runs work soon, after others have had their turn.
    private let later: (@escaping () -> Void) -> Void
    private var index = InterestIndex<Watch>()
    private var streams = IdentitySet<WatchStream>()
    /// Closed streams whose watches are still in the index. They are removed in slices.
    private var closing = FIFO<WatchStream>()
    private var awake = FIFO<WatchStream>()
    /// The changes up to this revision have made their watches due.
    private var routed: Int64 = 0
    private var isPlanned = false
    private(set) var count = 0

    init(keyspace: @escaping () -> Keyspace, later: @escaping (@escaping () -> Void) -> Void) {
        (self.keyspace, self.later) = (keyspace, later)
    }

    // MARK: Requests

    func create(_ request: WatchCreateRequest, on stream: WatchStream) {
        guard !request.keys.isEmpty else { return refuse("mvcc: watcher range is empty", on: stream) }
        guard request.watchID == 0 || stream.watches[request.watchID] == nil else {
            return refuse("mvcc: duplicate watch ID provided on the WatchStream", on: stream)
        }
        guard max(request.key.count, request.rangeEnd.count, request.filters.count) <= 2 * Key.maximumCount else {
            return refuse(EtcdError.requestTooLarge.message, on: stream)
        }
        guard count < WatchHub.maximumWatches else {
            return refuse("this node has \(count) watches, which is the limit", on: stream)
        }
        let keyspace = route()
        while request.watchID == 0, stream.watches[stream.nextID] != nil { stream.nextID += 1 }
        let id = request.watchID == 0 ? stream.nextID : request.watchID
        if request.watchID == 0 { stream.nextID += 1 }
        let watch = Watch(
            id, request, from: request.startRevision == 0 ? routed + 1 : request.startRevision, on: stream)
        stream.watches[id] = watch
        stream.all.insert(watch)
        streams.insert(stream)
        count += 1
        index.add(watch, watch.interest)
        stream.send(to: id, at: routed) { $0.created = true }
        guard watch.next >= keyspace.oldestStart else { return endCompacted(watch, keyspace) }
        if watch.next <= routed { makeDue(watch, from: watch.next) }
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

    func requestProgress(on stream: WatchStream) {
        stream.wantsProgress = true
        wake(stream)
    }

    func close(_ stream: WatchStream) {
        stream.isOpen = false
        stream.due = FIFO()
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
        index.remove(watch, watch.interest)
        count -= 1
        return true
    }

    private func endCompacted(_ watch: Watch, _ keyspace: Keyspace) {
        remove(watch.id, of: watch.stream)
        watch.stream.send(to: watch.id, at: 0) {
            ($0.canceled, $0.compactRevision) = (true, max(1, keyspace.oldestStart))
        }
    }

    // MARK: Changes

    /// Brings `routed` to the present.
    @discardableResult
    private func route() -> Keyspace {
        let keyspace = keyspace()
        defer { routed = keyspace.revision }
        guard count > 0, routed < keyspace.revision else { return keyspace }
        // Changes that are not kept any more may have concerned anybody.
        if routed + 1 < keyspace.eventFloor {
            for watch in streams.elements.flatMap(\.all.elements) { makeDue(watch, from: routed + 1) }
        }
        index.beginSearch()
        keyspace.forEachChange(from: routed + 1) { key, revision in
            index.forEachFollower(of: .keys, key[...]) { makeDue($0, from: revision) }
        }
        return keyspace
    }

    private func makeDue(_ watch: Watch, from revision: Int64) {
        guard !watch.isDue, watch.stream.isOpen else { return }
        (watch.isDue, watch.next) = (true, max(watch.next, revision))
        watch.stream.due.append(watch)
        wake(watch.stream)
    }

    /// Gives a stream a turn: it has something to send, or its client takes more.
    func wake(_ stream: WatchStream) {
        guard !stream.isAwake, stream.wantsProgress || !stream.due.isEmpty else { return }
        stream.isAwake = true
        awake.append(stream)
        plan()
    }

    private func plan() {
        guard !isPlanned else { return }
        isPlanned = true
        later { [self] in
            isPlanned = false
            serve()
        }
    }

    /// Does a slice of the work, unless one is planned. Must be called when keys may have changed.
    func serve() {
        guard !isPlanned, count > 0 || !awake.isEmpty || !closing.isEmpty else { return }
        isPlanned = true
        removeClosedWatches()
        let keyspace = route()
        var work = 0
        while work < WatchHub.sliceWork, !awake.isEmpty {
            let stream = awake.removeFirst()
            while work < WatchHub.sliceWork, !stream.due.isEmpty, stream.isWritable() {
                work += serve(stream.due.removeFirst(), keyspace)
            }
            stream.isAwake = false
            if stream.due.isEmpty { tellProgress(on: stream) } else if stream.isWritable() { wake(stream) }
        }
        isPlanned = false
        if !awake.isEmpty || !closing.isEmpty { plan() }
    }

    /// Sends a watch its next events.
    /// - Returns: the work that it was.
    private func serve(_ watch: Watch, _ keyspace: Keyspace) -> Int {
        let (stream, first) = (watch.stream, watch.next)
        watch.isDue = false
        guard stream.watches[watch.id] === watch, first <= routed else { return 0 }
        guard first >= keyspace.eventFloor else {
            endCompacted(watch, keyspace)
            return 1
        }
        let (events, through) = keyspace.events(of: watch.request, from: first)
        watch.next = through + 1
        if through < routed { makeDue(watch, from: watch.next) }
        var (start, bytes) = (0, 0)
        for (place, event) in events.enumerated() {
            if watch.request.fragment, place > start, bytes + event.byteCount > stream.fragmentBytes {
                stream.send(to: watch.id, at: through) {
                    ($0.events, $0.fragment) = (Array(events[start..<place]), true)
                }
                (start, bytes) = (place, 0)
            }
            bytes += event.byteCount
        }
        if !events.isEmpty {
            watch.isQuiet = false
            stream.send(to: watch.id, at: through) { $0.events = Array(events[start...]) }
        }
        return 1 + bytes >> 10 + Int(through - first) / 100
    }

    // MARK: Progress

    /// A watch that starts in the future would be set back by it, so the request is dropped then.
    private func tellProgress(on stream: WatchStream) {
        guard stream.wantsProgress else { return }
        stream.wantsProgress = false
        if stream.watches.values.allSatisfy({ $0.next <= routed + 1 }) { stream.send(to: WatchHub.noWatch, at: routed) }
    }

    /// Tells the watches that have asked for it, and had no event since the last call, how far they are.
    func notifyProgress() {
        route()
        for stream in streams.elements {
            for watch in stream.all.elements where watch.request.progressNotify {
                let isLevel = !watch.isDue && watch.next <= routed + 1
                if watch.isQuiet, isLevel, stream.isOpen, stream.isWritable() { stream.send(to: watch.id, at: routed) }
                watch.isQuiet = true
            }
        }
    }
}
