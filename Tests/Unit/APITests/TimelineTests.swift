import API
import Bytes
import Diagnostics
import HTTP
import Raft
import ReplicaTypes
import StateMachine
import Testing

@Suite struct TimelineTests {
    private func timeline(readings count: UInt64) -> Timeline {
        var timeline = Timeline()
        var reading = Timeline.Reading()
        for number in 0..<count {
            reading.time = number
            reading.nanoseconds = number * 5_000_000_000
            reading.writes += 5 * number
            reading.cpuNanoseconds += 2_500_000_000
            if number == 1 { reading.requests.record(nanoseconds: 2_000_000) }
            timeline.record(reading)
        }
        return timeline
    }

    @Test func aSampleCoversOnlyItsInterval() {
        let samples = timeline(readings: 3).samples
        #expect(samples.map(\.writes) == [1, 2] && samples.map(\.cpu) == [0.5, 0.5])
        #expect(samples.map { $0.requestP99 != nil } == [true, false])
    }

    @Test func itKeepsAnHourInBoundedMemory() {
        var timeline = timeline(readings: 2000)
        #expect(timeline.samples.map(\.time) == Array(1280..<2000))
        #expect(UInt64(Timeline.maximumSamples) * Timeline.intervalMilliseconds == 3_600_000)
        #expect(Timeline.maximumSamples * MemoryLayout<Timeline.Sample>.stride < 64 << 10)
        for change in MemberChange.all(from: configuration([1]), to: configuration([1], learner: 2)) {
            timeline.add(Timeline.Mark(change, at: 0))
        }
        for term in 1...1000 as ClosedRange<UInt64> {
            timeline.add(Timeline.Mark(electing: "n1", term: term, at: term))
        }
        #expect(timeline.marks.count == Timeline.maximumMarks)
        #expect([timeline.marks.first?.id, timeline.marks.last?.id] == ["added-2", "elected-1000"])
    }

    @Test func theClusterHasEachMarkOnceAndNoForeignSamples() throws {
        func body(_ name: String, markedAt time: UInt64, cluster: String = "c") -> [UInt8] {
            var timeline = timeline(readings: 2)
            timeline.add(Timeline.Mark(electing: "n1", term: 2, at: time))
            return TimelineDocuments.body(
                of: timeline, Observations(), AppliedWrites(), nodeID: name, clusterID: cluster)
        }
        let bodies: [(nodeID: String, body: [UInt8]?)] = [
            ("n1", body("n1", markedAt: 9)), ("n2", body("n2", markedAt: 7)), ("n3", nil),
            ("n4", Array(#"{"code":"not_found"}"#.utf8)), ("n5", body("n5", markedAt: 1, cluster: "other")),
            ("n6", body("n1", markedAt: 1)),
        ]
        let document = try JSONParser.parse(TimelineDocuments.response(merging: bodies, clusterID: "c", now: 10).body)
        let members = try #require(document.object?["members"]?.array)
        #expect(members.map { $0.object?["samples"]?.object != nil } == [true, true, false, false, false, false])
        #expect(document.object?["marks"]?.array?.map { $0.object?["time"]?.uint64 } == [7])
    }

    @Test func theTotalOfWritesIsThatOfTheMemberThatHasAppliedMost() throws {
        /// Entry `index` has the time `100 * index`. Every other one is a client's.
        func body(_ name: String, applying indexes: [ClosedRange<UInt64>]) -> (String, [UInt8]?) {
            var applied = AppliedWrites()
            for index in indexes.joined() {
                let outcome: Outcome = index % 2 == 0 ? .put(revision: index, created: true) : .noted
                applied.record(outcome, at: index, timestamp: 100 * index)
            }
            let timeline = timeline(readings: 2)
            return (name, TimelineDocuments.body(of: timeline, Observations(), applied, nodeID: name, clusterID: "c"))
        }
        func total(_ bodies: (String, [UInt8]?)...) throws -> [[Double]?] {
            let response = TimelineDocuments.response(merging: bodies, clusterID: "c", now: 31_000)
            let total = try JSONParser.parse(response.body).object?["total"]?.object
            return ["time", "writes"].map { total?[$0]?.array?.compactMap(\.double) }
        }
        let lagging = body("n1", applying: [1...120])
        let restored = body("n2", applying: [1...10, 70...249])
        #expect(try total(lagging, restored) == [[10_000, 15_000, 20_000, 25_000, 30_000], [5, 5, 5, 5, 0]])
        #expect(try total(restored, ("n3", nil)) == [[15_000, 20_000, 25_000, 30_000], [5, 5, 5, 0]])
        #expect(try total(body("n1", applying: [])) == [[], []])
    }

    @Test func theCountsOfWritesAreBoundedAndFollowAClockThatIsSetBack() {
        var applied = AppliedWrites()
        for index in 1...1_000 as ClosedRange<UInt64> {
            applied.record(.leaseLost, at: index, timestamp: 5_000 * index)
        }
        #expect(applied.counts.count == 720 && applied.since == applied.counts.first?.start)
        applied.record(.leaseLost, at: 1_001, timestamp: 4_999_000)
        #expect(applied.counts.count == 720 && applied.counts.last?.count == 2)
        applied.record(.leaseLost, at: 1_002, timestamp: 5_000)
        #expect(applied.counts.map(\.start) == [5_000] && applied.since == 5_000)
    }

    @Test func eachChangeOfMembersIsNamed() throws {
        func ids(_ old: Configuration, _ new: Configuration) -> [String] {
            MemberChange.all(from: old, to: new).map(\.id)
        }
        #expect(ids(configuration([1]), configuration([1], learner: 2)) == ["added-2"])
        #expect(ids(configuration([1], learner: 2), configuration([1, 2])) == ["promoted-2"])
        #expect(ids(configuration([1, 2]), configuration([1, 3])) == ["removed-2", "added-3", "promoted-3"])
        #expect(ids(configuration([1, 2]), try configuration([1, 2]).vacating(nodeID: "n2")) == ["replaced-2"])
        #expect(ids(configuration([1, 2]), configuration([1, 2])) == [])
    }

    private func configuration(_ voters: [Member.Number], learner: Member.Number? = nil) -> Configuration {
        let members = (voters + [learner].compactMap(\.self)).map {
            Member(
                number: $0, nodeID: "n\($0)", address: "n\($0):1", instance: InstanceID(high: 0, low: UInt64($0)),
                isLearner: $0 == learner)
        }
        return Configuration(clusterID: .none, members: members)
    }
}
