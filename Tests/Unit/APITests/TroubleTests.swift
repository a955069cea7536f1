import Diagnostics
import Foundation
import Testing

@testable import Replica

@Suite struct TroubleTests {
    /// An alert and the log tell the operator to do the same.
    @Test func alertsHaveTheSameCures() throws {
        let file = URL(filePath: #filePath).appending(path: "../../../../deploy/prometheus/raftd.rules.yml")
            .standardized
        let rules = try String(contentsOf: file, encoding: .utf8).split(whereSeparator: \.isWhitespace).joined(
            separator: " ")
        let member = "{{ $labels.member }}"
        let troubles: [Trouble] = [
            .silent([member], outlook: nil), .noLeader(heardBy: member, silent: [member]),
            .behind(member, entries: 20_000, bytes: 70 << 20, outlook: nil),
            .corrupt(member), .statesDiffer, .stateFills(percent: 85), .stateFills(percent: 100),
            .diskFull(member), .diskFills(member, mebibytes: 90), .diskHangs(member),
            .diskSlow(member, milliseconds: 120),
            .notCompacted(member, reason: "no space"), .backupOverdue(since: 0, interval: 3_600_000),
            .backupLagging(since: 0), .logWithoutBackup(since: 0),
        ]
        for trouble in troubles { #expect(rules.contains(trouble.cure), "\(trouble)") }
    }

    @Test func whoeverIsSilentIsCalledByName() {
        #expect(
            Trouble.silent(["a"], outlook: WriteOutlook(faultTolerance: 1, spareVoters: 1)).message
                == "a is unreachable. Writes continue; the cluster tolerates the loss of 1 more voter.")
        let three = Trouble.silent(["a", "b", "c"], outlook: WriteOutlook(faultTolerance: 0, spareVoters: 0))
        #expect(three.message == "a, b and c are unreachable. Writes continue; one more failure will stop them.")
        #expect(three.cure == "Restart them; if a disk is lost, run raftctl replace NODE")
    }
}
