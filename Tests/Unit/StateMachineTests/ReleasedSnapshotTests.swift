import Foundation
import StateMachine
import Testing

@Suite struct ReleasedSnapshotTests {
    /// The file is `/v1/backup` of release 0.3 on the data beside it. Reading it checks the hash of the state, too.
    @Test func aStateWithoutContentsAndEtcdHasTheBytesOfTheLastRelease() throws {
        let file = URL(filePath: #filePath + "/../../../System/released/0.3/backup").standardized
        let released = Array(try Data(contentsOf: file))
        var decoder = SnapshotDecoder()
        try decoder.add(released[...])
        var (encoder, written) = (SnapshotEncoder(try decoder.finish().0), [UInt8]())
        while let frame = encoder.next() { written += frame }
        #expect(written == released)
    }
}
