import API
import Bytes
import Etcd
import StateMachine

// The way of a change to its watches: routing makes them due, and each then reads its events from the history.

/// The shared index of the history, which is built once watches have scanned too much of it in vain.
struct CatchUp {
    /// A scan of fewer changes is part of ordinary operation.
    static let longScan: Int = 1024
    /// Building the index takes about as long as this many scans of the history.
    static let buildScans: Int = 8

    var index: ChangeIndex?
    var isBuilding: Bool = false
    /// The changes that long scans have examined without finding an event, since the last build.
    var wasted: Int = 0
}

extension WatchHub {
    /// The newest revision that may have made watches due.
    var horizon: Int64 { routedOfNext > 0 ? routed + 1 : routed }

    func skipToPresent(of keyspace: Keyspace) {
        routed = keyspace.revision
        routedOfNext = 0
    }

    /// Moves `routed` towards the present, as far as the turn allows.
    func route(_ keyspace: Keyspace) {
        guard count > 0, routed < keyspace.revision else { return skipToPresent(of: keyspace) }
        // Changes that are not kept any more may have concerned anybody.
        guard routed + 1 >= keyspace.eventFloor else {
            for stream in streams.elements { for watch in stream.all.elements { makeDue(watch, from: routed + 1) } }
            return skipToPresent(of: keyspace)
        }
        index.beginSearch()
        // A slice that resumes within a revision ends with it, since progress is reported only between revisions.
        let isResumed: Bool = routedOfNext > 0
        var examined: Int = 0
        var isComplete: Bool = true
        keyspace.forEachChange(from: routed + 1, skipping: routedOfNext) { key, revision in
            let isNext: Bool = revision > routed + 1
            if isNext {
                routed = revision - 1
                routedOfNext = 0
            }
            examined += 1
            isComplete = !(isNext && isResumed || examined.isMultiple(of: 64) && scheduler.shouldYield)
            guard isComplete else { return false }
            index.forEachFollower(of: .keys, key[...]) { makeDue($0, from: revision) }
            routedOfNext += 1
            return true
        }
        if isComplete { skipToPresent(of: keyspace) }
    }

    func makeDue(_ watch: Watch, from revision: Int64) {
        guard !watch.isDue, watch.stream.isOpen else { return }
        watch.isDue = true
        watch.next = max(watch.next, revision)
        watch.stream.due.append(watch)
        wake(watch.stream)
    }

    /// Sends a watch its next events.
    /// - Returns: the work that it was.
    func serve(_ watch: Watch, _ keyspace: Keyspace) -> Int {
        let first: Int64 = watch.next
        watch.isDue = false
        guard watch.isActive, first <= horizon else { return 1 }
        guard first >= keyspace.eventFloor else {
            endCompacted(watch, keyspace)
            return 1
        }
        guard let page = keyspace.events(of: watch.request, from: first, through: horizon, using: catchUp.index) else {
            serveOnWorker(watch, keyspace)
            return 1
        }
        noteScan(of: page, in: keyspace)
        if makeRoom(for: page, of: watch) {
            let size: Int = watch.request.fragment ? watch.stream.fragmentBytes : .max
            send(page, as: WatchStream.responses(for: page, to: watch.id, fragmentBytes: size), to: watch)
        }
        return 1 + page.byteCount >> 10 + page.examined / 100
    }

    /// - Returns: false if the watch must wait. It stays due then.
    func makeRoom(for page: Keyspace.EventPage, of watch: Watch) -> Bool {
        if watch.stream.output?.makeRoomForEvents(byteCount: page.byteCount) == true { return true }
        keepDue(watch)
        return false
    }

    /// Puts a watch that was not served back, first in its stream.
    func keepDue(_ watch: Watch) {
        watch.isDue = true
        watch.stream.due.prepend(watch)
    }

    func send(_ page: Keyspace.EventPage, as responses: [WatchResponse], to watch: Watch) {
        watch.next = page.through + 1
        if page.through < horizon { makeDue(watch, from: watch.next) }
        guard !responses.isEmpty else { return }
        watch.isQuiet = false
        watch.stream.output?.send(events: responses, byteCount: page.byteCount)
    }

    func noteScan(of page: Keyspace.EventPage, in keyspace: Keyspace) {
        let wasted: Int = page.examined - page.events.count
        guard wasted >= CatchUp.longScan, !catchUp.isBuilding else { return }
        catchUp.wasted += wasted
        guard catchUp.wasted > CatchUp.buildScans * keyspace.changeCount else { return }
        catchUp.isBuilding = true
        scheduler.offload(.long, while: { true }, { ChangeIndex(of: keyspace) }) { [self] index in
            catchUp = CatchUp(index: count > 0 ? index : nil)
        }
    }
}
