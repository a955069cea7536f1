import Raft
import Simulation
import Testing

@Suite struct HealthMessagesTests {
    private func check(_ messages: String..., unreachable: [String] = []) throws(Violation) {
        let members = (1...3).map {
            Member(
                number: UInt32($0), nodeID: "n\($0)", address: "n\($0):1",
                instance: InstanceID(high: 0, low: UInt64($0)))
        }
        try HealthMessages(messages, about: Configuration(clusterID: .none, members: members)).check(
            unreachable: unreachable)
    }

    @Test func consistentMessagesPass() throws {
        try check("n2 is unreachable. Writes continue; one more failure will stop them.", "n3 is reachable again")
        try check("n1 has no leader: n2 and n3 are unreachable. Writes and linearizable reads fail.")
    }

    @Test func contradictionsAreFound() {
        #expect(throws: Violation.self) { try check("n2 and n3 are unreachable. Writes continue; one more") }
        #expect(throws: Violation.self) { try check("n2 is unreachable. Writes continue.", unreachable: ["n3"]) }
        #expect(throws: Violation.self) { try check("n2, n3 are unreachable.", "n1 is behind. Writes continue.") }
        #expect(throws: Violation.self) { try check("n1 is unreachable. Restart it (n1 reachable)") }
    }
}
