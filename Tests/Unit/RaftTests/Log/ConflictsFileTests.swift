import DataFiles
import Raft
import Testing

@Suite struct ConflictsFileTests {
    private let conflict = PeerConflict(.member, nodeID: "n2", address: "b:2", cluster: ClusterID(high: 1, low: 2))
    private let golden =
        #"{"peers":[{"kind":"member","node_id":"n2","address":"b:2","#
        + #""cluster_id":"00000000000000010000000000000002"}],"crc32c":"adf8bdee"}"# + "\n"

    private func directory(with text: String) -> MemoryDirectory {
        var directory = MemoryDirectory()
        directory.perform([
            .create(path: ConflictsFile.path), .write(path: ConflictsFile.path, offset: 0, bytes: Array(text.utf8)),
        ])
        return directory
    }

    @Test func itHasTheDocumentedBytesAndGoesWithTheLastConflict() throws {
        var directory = MemoryDirectory()
        directory.perform(ConflictsFile.operations(for: [conflict]))
        #expect(try ReplacedFile.contents(of: ConflictsFile.path, in: directory) == Array(golden.utf8))
        #expect(try ConflictsFile.read(from: directory) == [conflict])
        directory.perform(ConflictsFile.operations(for: []))
        #expect(try directory.names(in: "").isEmpty)
        #expect(try ConflictsFile.read(from: directory).isEmpty)
    }

    @Test func aDamagedFileIsNotTakenForAnEmptyOne() {
        for text in ["", String(golden.dropLast(5)), golden.replacing("b:2", with: "b:3")] {
            #expect(throws: RecoveryFailure.self) { try ConflictsFile.read(from: directory(with: text)) }
        }
    }
}
