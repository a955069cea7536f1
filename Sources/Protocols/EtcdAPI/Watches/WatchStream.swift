import API
import Bytes
import Etcd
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
        var isDue: Bool = false
        /// True if it had no event since progress was last notified.
        var isQuiet: Bool = true

        init(_ id: Int64, _ request: WatchCreateRequest, from next: Int64, on stream: WatchStream) {
            self.id = id
            self.request = request
            self.next = next
            self.stream = stream
        }

        var isActive: Bool { stream.watches[id] === self }

        var interest: Interest {
            Interest([
                AccessRules.Scope(resource: .keys, name: request.keys.commonPrefix, isPrefix: !request.keys.isSingle)
            ])
        }
    }

    /// The size at which the events of a revision are cut, for a watch that allows it.
    let fragmentBytes: Int
    /// `nil` once the stream is closed.
    var output: (any WatchOutput)?
    var watches: [Int64: Watch] = [:]
    /// The same watches, in a deterministic order.
    var all: IdentitySet<Watch> = IdentitySet()
    var due: Deque<Watch> = Deque()
    var nextID: Int64 = 0
    var isAwake: Bool = false
    /// True while it waits for the events of a large revision.
    var isSuspended: Bool = false

    /// The revision that the response to a progress request must reach; `nil` without a request.
    var wantedProgress: Int64?
    /// Watches that started at a future revision, and may still wait for it.
    var futureWatches: IdentitySet<Watch> = IdentitySet()
    /// Watches that want progress notifications. The first `unnotifiedCount` have not had this round's.
    var notifiedWatches: IdentitySet<Watch> = IdentitySet()
    var unnotifiedCount: Int = 0

    init(fragmentBytes: Int, output: any WatchOutput) {
        self.fragmentBytes = fragmentBytes
        self.output = output
    }

    var isOpen: Bool { output != nil }
    var isWritable: Bool { !isSuspended && output?.isWritable == true }
    var hasWork: Bool { !due.isEmpty || wantedProgress != nil || unnotifiedCount > 0 }

    func send(to id: Int64, at revision: Int64, _ fill: (inout WatchResponse) -> Void = { _ in }) {
        output?.send(watch: WatchStream.response(to: id, at: revision, fill))
    }

    /// The messages for a page of events: none if it is empty, and fragments if it exceeds `fragmentBytes`.
    static func responses(for page: Keyspace.EventPage, to id: Int64, fragmentBytes: Int) -> [WatchResponse] {
        guard !page.events.isEmpty else { return [] }
        var responses: [WatchResponse] = []
        var start: Int = 0
        var bytes: Int = 0
        if page.byteCount > fragmentBytes {
            for (place, event) in page.events.enumerated() {
                if place > start, bytes + event.byteCount > fragmentBytes {
                    responses.append(
                        WatchStream.response(to: id, at: page.through) {
                            $0.events = Array(page.events[start..<place])
                            $0.fragment = true
                        })
                    start = place
                    bytes = 0
                }
                bytes += event.byteCount
            }
        }
        responses.append(
            WatchStream.response(to: id, at: page.through) { $0.events = Array(page.events[start...]) })
        return responses
    }

    private static func response(to id: Int64, at revision: Int64, _ fill: (inout WatchResponse) -> Void)
        -> WatchResponse
    {
        var response: WatchResponse = .with(fill)
        response.watchID = id
        response.header = .at(revision)
        return response
    }
}
