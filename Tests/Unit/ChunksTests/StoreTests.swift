import DataFiles
import Diagnostics
import PeerProtocol
import Raft
import ReplicaTypes
import Testing

@testable import Chunks
@testable import StateMachine

struct StoreTests {
    private let bytes: [UInt8] = Array("a chunk".utf8)
    private let put = Operation.contents(.put(heap: [0x68], Manifest(), .none))
    private let delete = Operation.contents(.delete(heap: [0x68], .none))

    private func sweep(_ node: TestNode, times: Int) {
        for _ in 0..<times {
            node.apply(.contents(.sweep(after: node.state.contents.sweep)))
            node.run(seconds: 1)
        }
    }

    private func isWritten(_ answer: Answer) -> Bool {
        if case .outcome(.contents(.written)) = answer { true } else { false }
    }

    @Test func aFileIsDeletedTwoSweepsAfterItsLastReference() throws {
        let node = TestNode()
        #expect(isWritten(try node.call(.store(bytes, put, key: nil))))
        node.apply(.contents(.compose(heap: [0x69], parts: [[0x68]], .none, maxSize: .max)))
        node.apply(delete)
        sweep(node, times: 3)
        #expect(node.has(bytes))
        node.apply(.contents(.delete(heap: [0x69], .none)))
        sweep(node, times: 1)
        #expect(node.has(bytes) && node.store.status.garbage == 4096)
        sweep(node, times: 1)
        #expect(node.files.contents.isEmpty && node.store.status.size == 0)
    }

    @Test(arguments: [true, false])
    func aPinnedFileIsNotDeleted(byBackup: Bool) throws {
        let node = TestNode()
        try node.call(.store(bytes, put, key: nil))
        let revision = node.state.lastApplied
        try node.call(byBackup ? .pin(revision: revision) : .keep([Chunk(id: TestNode.digest(bytes), size: 7)], for: 1))
        node.apply(delete)
        sweep(node, times: 4)
        #expect(node.has(bytes))
        try node.call(byBackup ? .unpin(revision: revision) : .end(1))
        sweep(node, times: 2)
        #expect(!node.has(bytes))
    }

    @Test func anUploadSurvivesSweeps() throws {
        let node = TestNode()
        try node.call(.add(bytes, to: 1))
        sweep(node, times: 4)
        #expect(isWritten(try node.call(.finish(1, digest: TestNode.digest(bytes), put, key: nil))) && node.has(bytes))
        try node.call(.end(1))
    }

    @Test func aChunkIsHeldOnlyOnceItIsDurable() {
        let node = TestNode(voters: 3)
        node.isDiskPaused = true
        let chunk = Chunk(id: TestNode.digest(bytes), size: bytes.count)
        node.receive(.hold(Hold(chunk, sweep: 0, isRenewal: false, bytes: bytes)))
        node.run(seconds: 1)
        node.receive(.hold(Hold(chunk, sweep: 0, isRenewal: true, bytes: [])))
        node.run(seconds: 1)
        #expect(node.replies.isEmpty)
        node.isDiskPaused = false
        node.run(seconds: 1)
        #expect(node.replies == [.held, .held] && node.has(bytes))
    }

    @Test func aFullDiskRejectsAnUploadAndRecovers() throws {
        let node = TestNode()
        node.isDiskFull = true
        guard case .failed(.noSpace(let reason)) = try node.call(.store(bytes, put, key: nil)) else {
            throw Failure(description: "the upload was not rejected")
        }
        #expect(reason.contains("n1: disk full") && node.store.status.size == 0)
        node.isDiskFull = false
        node.run(seconds: 2)
        #expect(isWritten(try node.call(.store(bytes, put, key: nil))))
    }

    @Test func lostResponsesAreRetried() throws {
        let node = TestNode(voters: 3)
        node.respond = { _ in nil }
        let id = node.submit(.store(bytes, put, key: nil))
        node.run(seconds: 2)
        #expect(node.answers[id] == nil)
        node.respond = { _ in .held }
        node.run(seconds: 1)
        #expect(node.answers[id].map(isWritten) == true)
    }

    @Test func anAbortedUploadAnswersEachRequestOnce() throws {
        let node = TestNode(voters: 3)
        node.respond = { _ in nil }
        let ids = [
            node.submit(.add(bytes, to: 1)), node.submit(.finish(1, digest: TestNode.digest(bytes), put, key: nil)),
        ]
        node.run(seconds: 1)
        try node.call(.end(1))
        node.run(seconds: 1)
        #expect(ids.allSatisfy { if case .failed(.unavailable) = node.answers[$0] { true } else { false } })
    }

    @Test(arguments: [true, false])
    func aCorruptFileIsNeverServed(hasIntactCopy: Bool) throws {
        let node = TestNode(voters: 3)
        try node.call(.store(bytes, put, key: nil))
        node.run(seconds: 1)
        node.files.contents[ChunkFile.path(of: TestNode.digest(bytes))] = [0]
        node.respond = { [bytes] _ in .bytes(hasIntactCopy ? bytes : [1]) }
        let answer = try node.call(.read(TestNode.digest(bytes)))
        node.run(seconds: 3)
        let served: [UInt8]? = if case .bytes(let found) = answer { found } else { nil }
        #expect(served == (hasIntactCopy ? bytes : nil) && node.has(bytes) == hasIntactCopy)
        #expect(node.store.status.damaged == 1 && node.store.status.lostHeaps == (hasIntactCopy ? 0 : 1))
    }

    @Test func anInventoryIsRequestedOnceAtATimeAndDatedByItsRequest() {
        let node = TestNode(voters: 3)
        let member = TestNode.members[1]
        var count = 0
        node.respond = { _ in
            count += 1
            return .inventory(applied: 5, missingBytes: 0)
        }
        let start = node.now
        for _ in 0..<2 { node.store.requestInventory(of: member, everyMilliseconds: 0, now: start) }
        node.run(milliseconds: 100)
        node.store.requestInventory(of: member, everyMilliseconds: 500, now: node.now)
        node.run(milliseconds: 100)
        let inventory = member.instance.flatMap { node.store.inventory(of: $0, requestedSince: start) }
        #expect(
            count == 1 && inventory?.requestedAt == start
                && inventory?.response == .inventory(applied: 5, missingBytes: 0))
        #expect(member.instance.flatMap { node.store.inventory(of: $0, requestedSince: node.now) } == nil)
    }
}

struct Failure: Error, CustomStringConvertible {
    let description: String
}
