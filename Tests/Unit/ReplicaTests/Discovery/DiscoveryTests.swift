import DataFiles
import Formation
import PeerProtocol
import Raft
import Testing

@testable import Members

/// `Discovery` without a replica.
@Suite struct DiscoveryTests {
    private let own = Identity(nodeID: "n1", instance: InstanceID(high: 1, low: 1))
    private let cluster = ClusterID(high: 9, low: 9)
    private let view = Discovery.View()

    private func start(joining target: String? = nil, record: String? = nil) -> Discovery {
        var settings = Discovery.Settings()
        settings.join = target.map { JoinSettings(target: $0, asLearner: false) }
        var formation = Formation(identity: own, address: "n1:7000", isAddressExplicit: true, peers: [])
        formation.membershipRecord = record
        return Discovery(Discovery.Start(formation), settings, view, seed: 1, now: .zero)
    }

    private func header(to recipient: InstanceID) -> PeerHeader {
        let sender = Identity(nodeID: "n2", instance: InstanceID(high: 2, low: 2))
        return PeerHeader(clusterID: cluster, sender: sender, recipient: recipient, term: 1)
    }

    private func knock(_ discovery: Discovery, _ membership: HelloResponse.Membership) -> [Discovery.Output] {
        discovery.drive(view, now: .zero)
        let response = HelloResponse(
            address: "n2:7000", isAddressExplicit: true, peers: [], standing: .formed(membership))
        discovery.answered(.knock, response, header(to: own.instance), view, now: .zero)
        return discovery.takeOutputs()
    }

    @Test func aRejectedJoinIsRetriedAfterAPause() {
        let discovery = start(joining: "n2:7000")
        #expect(
            knock(discovery, .stranger).contains { if case .requestJoin("n2:7000", false) = $0 { true } else { false } }
        )
        #expect(discovery.deadline(hasEntries: false, now: .zero) == .never)
        discovery.joinAnswered(.refused(message: "busy", isFinal: false), now: .zero)
        #expect((50...100).contains(discovery.deadline(hasEntries: false, now: .zero).milliseconds(since: .zero)))
        #expect(discovery.progress(hasMembers: false)?.hasSuffix("busy") == true)
    }

    @Test func aWipedNodeRecordsItsClusterAndWaitsUntilItsPlaceIsVacant() {
        let discovery = start(joining: "n2:7000")
        let outputs = knock(discovery, .boundToAnother)
        #expect(
            outputs.contains { if case .record(let format) = $0 { format.formerClusterID == cluster } else { false } })
        for recipient in [InstanceID(high: 7, low: 7), .none] {
            let heartbeat = PeerRequest(
                header: header(to: recipient), body: .heartbeat(Heartbeat(leaderCommit: 0, round: 1)))
            #expect(discovery.admit(heartbeat, to: .none))
            #expect(discovery.standing == (recipient == .none ? .joining : .replacing))
        }
    }

    @Test(arguments: [nil, "raftd.json.state"]) func aFormerMemberHelpsToFormNoCluster(record: String?) {
        let discovery = start(joining: "n2:7000", record: record)
        let peers = [PeerSpecification(nodeID: "n1", address: "n1:7000")]
        var other = Formation(
            identity: header(to: .none).sender, address: "n2:7000", isAddressExplicit: true, peers: peers)
        let response = other.answer(discovery.hello(to: "n2:7000"), from: own)
        discovery.answered(.knock, response, header(to: own.instance), view, now: .zero)
        #expect(discovery.isForming == (record == nil))
    }

    @Test(arguments: [false, true], [false, true])
    func onlyAnEmptyNodeThatInvitesNobodyAcceptsAnInvitation(hasData: Bool, isInviting: Bool) {
        let discovery = start()
        var view = view
        let member = Member(number: 1, nodeID: own.nodeID, address: "n1:7000", instance: own.instance)
        view.configuration = Configuration(clusterID: .none, members: [member])
        if hasData { discovery.noteData() }
        if isInviting { discovery.noteInvitationSent() }
        let invitation = Invitation(address: "n2:7000", recipientTerm: 0, isMember: false)
        let response = discovery.answer(invitation, header: header(to: own.instance), view)
        let restarts = discovery.takeOutputs().contains { if case .restart = $0 { true } else { false } }
        #expect(restarts == !(hasData || isInviting))
        #expect((response == .invite(.accepted)) == restarts && discovery.isDiscarding == restarts)
    }
}
