import Bytes
import Etcd
import StateMachine
import Testing
import Tiers

@testable import EtcdAPI

/// Many watches and large revisions.
@Suite final class WatchScaleTests {
    private let store = Store()
    private let scheduler = ManualScheduler()
    private var sent: [WatchResponse] = []
    /// The number of messages that the client still takes.
    private var window = Int.max
    private lazy var hub = WatchHub(keyspace: { [store] in store.state.keyspace }, scheduler: scheduler)
    private lazy var stream = WatchStream(
        fragmentBytes: 1000,
        output: WatchListener(while: { [unowned self] in window > 0 }) { [unowned self] in
            sent.append($0)
            window -= 1
        })

    @Test func everyIdleWatchIsNotifiedOnAStreamThatIsReadSlowly() {
        store.write(.set("a"))
        for _ in 0..<500 { hub.create(.with { ($0.key, $0.progressNotify) = ([98], true) }, on: stream) }
        sent = []
        for _ in 0..<5 {
            window = 100
            hub.notifyProgress()
            hub.wake(stream)
            scheduler.runAll()
        }
        #expect(sent.map(\.watchID).sorted() == Array(0..<500))
    }

    @Test func watchesThatAreBehindShareOneIndex() {
        for round in 0..<40 { store.write(.together((0..<128).map { .set("other/\(round)/\($0)") })) }
        store.write(.together((0..<100).map { .set("own/\($0)/a") }))
        for number in 0..<100 {
            hub.create(
                .with { ($0.keys, $0.startRevision) = (KeyRange(prefix: bytes("own/\(number)/")), 1) }, on: stream)
        }
        scheduler.runAll()
        #expect(sent.flatMap(\.events).count == 100 && scheduler.offloadCount == 1)
        let watch = WatchCreateRequest.with { $0.keys = KeyRange(prefix: bytes("own/7/")) }
        #expect(store.state.keyspace.events(of: watch, from: 1, using: hub.catchUp.index)?.examined == 1)
    }

    /// Watches come and go while routing stops anywhere, and while an index is in use.
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>) func eachWatchGetsItsEventsOnceAndProgressNeverRegresses(
        seed: UInt64
    ) {
        var random = SeededRandom(seed: seed)
        var requests: [WatchCreateRequest] = []
        store.write(.set("a"))
        for _ in 0..<300 {
            let key = { (random: inout SeededRandom) in "\(Int.random(in: 0..<1000, using: &random))" }
            switch Int.random(in: 0..<12, using: &random) {
            case 0, 1: store.write(.together(Set((0..<120).map { _ in key(&random) }).sorted().map { .set($0) }))
            case 2: store.write(.remove(String(key(&random).prefix(1))))
            case 3:
                var request = WatchCreateRequest()
                request.keys =
                    .random(using: &random)
                    ? KeyRange(bytes(key(&random))) : KeyRange(prefix: bytes(key(&random)).dropLast())
                request.startRevision = .random(in: 1...store.state.etcdRevision + 1, using: &random)
                request.progressNotify = true
                if request.key.isEmpty { request.key = [0] }
                requests.append(request)
                hub.create(request, on: stream)
            case 4: hub.requestProgress(on: stream)
            case 5: hub.notifyProgress()
            case 6: hub.catchUp.index = ChangeIndex(of: store.state.keyspace)
            default:
                scheduler.shouldYield = Int.random(in: 0..<4, using: &random) > 0
                hub.serve()
                if !scheduler.planned.isEmpty { scheduler.planned.removeFirst()() }
            }
        }
        hub.serve()
        scheduler.runAll()
        let keyspace = store.state.keyspace
        for (id, request) in requests.enumerated() {
            var expected: [WatchEvent] = []
            var next = request.startRevision
            while next <= keyspace.revision {
                let page = keyspace.events(of: request, in: next)
                expected += page.events
                next = page.through + 1
            }
            let own = sent.drop { !($0.created && $0.watchID == id) }.dropFirst().filter {
                [Int64(id), -1].contains($0.watchID)
            }
            #expect(own.flatMap(\.events) == expected, "seed \(seed), watch \(id)")
            var reached: Int64 = 0
            for response in own {
                #expect(response.events.allSatisfy { $0.kv?.modRevision ?? 0 > reached }, "seed \(seed), watch \(id)")
                #expect(response.header?.revision ?? 0 >= reached, "seed \(seed), watch \(id)")
                reached = response.header?.revision ?? 0
            }
        }
    }
}
