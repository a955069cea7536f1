import Bytes
import Diagnostics
import Testing

/// Three members observe one fault of n1, from `start` to `end`. If n1 has led, n2 is elected 500 ms after `start`.
@Suite struct OutageTests {
    enum Fault: CaseIterable { case crash, stop, stall, isolation, removal }

    private struct Story {
        let fault: Fault
        let leads: Bool
        let start: UInt64
        let end: UInt64

        /// The spans that the members have at the end. Each has its own phase.
        func spans(using random: inout SeededRandom) -> [Observations.Span] {
            ["n1", "n2", "n3"].flatMap { observer in
                var observations = Observations()
                for time in stride(from: UInt64.random(in: 0..<250, using: &random), to: end + 5_000, by: 250) {
                    let isAffected = observer == "n1" && (start..<end).contains(time)
                    if isAffected, [.crash, .stop, .removal].contains(fault) { observations = Observations() }
                    if isAffected && fault != .isolation || observer == "n1" && fault == .removal { continue }
                    _ = observations.record(sightings(of: observer, at: time), at: time)
                }
                return observations.spans
            }
        }

        private func sightings(of observer: String, at time: UInt64) -> [Observations.Sighting] {
            let isFaulty = (start..<end).contains(time)
            let isLeaderless = isFaulty && (observer == "n1" || leads && time < start + 500)
            let leader = isLeaderless ? "" : leads && time < start ? "n1" : "n2"
            var sightings = [Observations.Sighting(.leader, name: leader, isUp: !isLeaderless)]
            if !isLeaderless { sightings.append(.init(.tolerance, isUp: !isFaulty || time < start + 2_000)) }
            for member in ["n1", "n2", "n3"] where member != observer || !isLeaderless {
                if member == "n1", fault == .removal, time >= end { continue }
                let isCutOff = isFaulty && (member == "n1") != (observer == "n1")
                // A failure shows only after a timeout.
                let isUp = !isCutOff || time < start + 1_000
                sightings.append(.init(.member, name: member, isUp: isUp, ageMilliseconds: isCutOff ? time - start : 0))
            }
            return sightings
        }
    }

    @Test(arguments: Fault.allCases, 0..<20 as Range<UInt64>)
    func aFaultIsReportedOnceAndOnlyForItsMember(fault: Fault, seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let start = UInt64.random(in: 20_000..<30_000, using: &random)
        let seconds = UInt64.random(in: 4...60, using: &random)
        let story = Story(fault: fault, leads: seed % 2 == 0, start: start, end: start + 1_000 * seconds)
        let outages = Outages(story.spans(using: &random))
        // An earlier stop explains nothing.
        let stops = (fault == .stop ? [5_000, start - 20] : [5_000]).map {
            Timeline.Mark(stopping: "n1", process: $0, at: $0)
        }
        let failure = story.leads ? "n1, the leader, stopped responding" : "n1 stopped responding"
        let expected =
            (fault == .stop ? [] : [failure]) + (fault == .removal ? [] : ["n1 responds again after \(seconds) s"])
        let marks = outages.marks(stops: stops)
        #expect(marks.map(\.message) == expected)
        #expect(marks.allSatisfy { $0.kind != "failed" || $0.time == start })
        #expect(outages.withoutLeader.map { $0.count <= 750 } == (story.leads ? [true] : []))
        let intolerant = try #require(outages.withoutTolerance.first)
        #expect(outages.withoutTolerance.count == 1 && intolerant.lowerBound == start)
        #expect(abs(intolerant.count - 1_000 * Int(seconds)) <= 250)
    }

    @Test func aStartIsNoOutageAndOneThatLastsHasNoEnd() {
        var observations = Observations()
        for (time, isUp) in [(0, false), (250, true), (500, false), (750, false)] as [(UInt64, Bool)] {
            _ = observations.record([.init(.leader, name: isUp ? "n1" : "", isUp: isUp)], at: time)
        }
        #expect(Outages(observations.spans).withoutLeader == [500..<UInt64.max])
    }

    @Test(arguments: [2_750, 3_000] as [UInt64]) func aLongWaitAfterARestartIsAnOutage(end: UInt64) {
        var observations = Observations()
        for time in stride(from: 0, through: end, by: 250) {
            let isUp = time == end
            let leader = Observations.Sighting(.leader, name: isUp ? "n1" : "", isUp: isUp, isExpected: true)
            _ = observations.record([leader, .init(.member, name: "n2", isUp: isUp, isExpected: true)], at: time)
        }
        let outages = Outages(observations.spans)
        #expect(outages.withoutLeader == (end < 3_000 ? [] : [0..<end]))
        let messages = end < 3_000 ? [] : ["n2 did not respond", "n2 responds again after 3 s"]
        #expect(outages.marks(stops: []).map(\.message) == messages)
    }

    @Test func aFlappingMemberTakesBoundedMemory() {
        var observations = Observations()
        for step in 0..<2_000 as Range<UInt64> {
            _ = observations.record([.init(.member, name: "n1", isUp: step % 2 == 0)], at: 250 * step)
        }
        #expect(observations.spans.count == Observations.maximumSpans + 1)
    }
}
