import Bytes
import Etcd
import StateMachine

// The events of a revision with too many changes for one turn are collected on a worker, for one watch at a time.

/// The streams whose next watch has reached such a revision.
struct LargeRevisions {
    var waiting: Deque<WatchStream> = Deque()
    var isCollecting: Bool = false
}

extension WatchHub {
    /// Suspends the watch's stream, with the watch first among its due ones, until the worker has served it.
    func serveOnWorker(_ watch: Watch, _ keyspace: Keyspace) {
        let stream: WatchStream = watch.stream
        keepDue(watch)
        stream.isSuspended = true
        guard !largeRevisions.isCollecting else { return largeRevisions.waiting.append(stream) }
        largeRevisions.isCollecting = true
        let collect: @Sendable () -> (Keyspace.EventPage, [WatchResponse]) = {
            [request = watch.request, id = watch.id, revision = watch.next, size = stream.fragmentBytes] in
            let page: Keyspace.EventPage = keyspace.events(of: request, in: revision)
            return (page, WatchStream.responses(for: page, to: id, fragmentBytes: request.fragment ? size : .max))
        }
        scheduler.offload(.long, while: { true }, collect) { [self] page, responses in
            largeRevisions.isCollecting = false
            noteScan(of: page, in: keyspace)
            if stream.isOpen, watch.isActive {
                stream.due.removeFirst()
                watch.isDue = false
                // Without room the page is dropped, and collected again once there is.
                if makeRoom(for: page, of: watch) { send(page, as: responses, to: watch) }
            }
            scheduler.offload(.short, while: { true }, { withExtendedLifetime((page, responses)) {} }, then: {})
            largeRevisions.waiting.append(stream)
            resumeNextStream()
        }
    }

    /// Must be called whenever the worker may be idle.
    func resumeNextStream() {
        guard !largeRevisions.isCollecting, let stream = largeRevisions.waiting.popFirst() else { return }
        stream.isSuspended = false
        wake(stream)
        plan()
    }
}
