import Etcd
import StateMachine
import Testing

@testable import EtcdAPI

/// The rules of watches. etcd's issues 15220, 15271, 17507, 17529, 18089, 19179 and 20221 are about breaches of them.
@Suite final class WatchTests {
    private let store = Store()
    private let scheduler = ManualScheduler()
    private var sent: [WatchResponse] = []
    private var isWritable = true
    private lazy var hub = WatchHub(
        keyspace: { [store] in store.state.keyspace }, scheduler: scheduler)
    private lazy var stream = WatchStream(
        fragmentBytes: 100,
        output: WatchListener(while: { [unowned self] in isWritable }) { [unowned self] in sent.append($0) })

    init() { store.write(.set("a")) }

    private func watch(from revision: Int64 = 0, fragment: Bool = false) {
        hub.create(
            .with {
                ($0.keys, $0.startRevision, $0.progressNotify, $0.fragment) = (
                    KeyRange(prefix: [97]), revision, true, fragment
                )
            }, on: stream)
    }

    private func heard() -> [String] {
        hub.wake(stream)
        hub.serve()
        scheduler.runAll()
        defer { sent = [] }
        return sent.map { response in
            if response.canceled { return "canceled \(response.compactRevision)" }
            if response.events.isEmpty {
                return response.created ? "created" : "progress \(response.header?.revision ?? 0)"
            }
            return response.events.map { "\($0.type) \($0.kv?.modRevision ?? 0)" }.joined(separator: ", ")
        }
    }

    @Test func progressNeverOvertakesAnEvent15220() {
        watch()
        isWritable = false
        store.write(.set("a"))
        hub.requestProgress(on: stream)
        #expect(heard() == ["created"])
        isWritable = true
        hub.notifyProgress()
        #expect(heard() == ["put 3", "progress 3"])
    }

    @Test func progressWaitsForAllPagesOfAWatchThatCatchesUp() {
        for _ in 0..<6 { store.write(.set("a", String(repeating: "x", count: 200_000))) }
        watch(from: 3)
        hub.requestProgress(on: stream)
        #expect(heard() == ["created"] + (3...8).map { "put \($0)" } + ["progress 8"])
    }

    @Test func progressComesWithoutAnyEvent17507() {
        store.write(.set("b"))
        watch(from: 3)
        hub.requestProgress(on: stream)
        #expect(heard() == ["created", "progress 3"])
    }

    @Test func aSnapshotSetsNoWatchBack15271() throws {
        watch(from: 2)
        #expect(heard() == ["created", "put 2"])
        store.write(.set("a"))
        try store.reload()
        #expect(heard() == ["put 3"])
    }

    @Test func aSlowClientLosesNothingSilently17529() {
        watch()
        isWritable = false
        for _ in 0..<2 { store.write(.set("a")) }
        #expect(heard() == ["created"])
        store.forgetThePast()
        isWritable = true
        #expect(heard() == ["canceled 4"])
    }

    @Test(arguments: [3, 4] as [Int64]) func theCompactedRevisionKeepsItsEvents18089And19179(revision: Int64) {
        for step in [RequestOp.remove("a"), .set("a")] { store.write(step) }
        store.compact(revision)
        watch(from: revision)
        #expect(heard() == ["created", revision == 3 ? "delete 3, put 4" : "put 4"])
        watch(from: revision - 1)
        #expect(heard() == ["created", "canceled \(revision)"])
    }

    @Test func aWatchOfTheFutureHearsNothingOlder20221() {
        watch(from: 5)
        store.write(.set("a"))
        hub.requestProgress(on: stream)
        #expect(heard() == ["created"])
        hub.notifyProgress()
        for _ in 0..<2 { store.write(.set("a")) }
        #expect(heard() == ["put 5"])
    }

    @Test(arguments: [false, true]) func aRevisionIsCutOnlyOnRequest(fragment: Bool) {
        watch(fragment: fragment)
        store.write(.together(["a1", "a2"].map { .set($0, String(repeating: "x", count: 70_000)) }))
        #expect(heard() == (fragment ? ["created", "put 3", "put 3"] : ["created", "put 3, put 3"]))
    }
}
