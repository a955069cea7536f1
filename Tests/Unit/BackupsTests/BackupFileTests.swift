import Backups
import Raft
import StateMachine
import TLS
import Testing

@Suite struct BackupFileTests {
    private let source = Source()

    init() { source.set([1, 2, 1]) }

    private var file: [UInt8] {
        var file = source.snapshot
        file.insert(contentsOf: BackupFraming.Appendix.contents.marker, at: file.count - BackupFraming.endFrameSize)
        return file + Source.bytes(1) + Source.bytes(2)
    }

    /// False if reading reports any damage.
    private func isAccepted(_ bytes: [UInt8]) -> Bool {
        var isIntact = true
        do {
            let reader = try BackupFileReader(Buffer(bytes), name: "file")
            if reader.hasContents { try reader.readContents { isIntact = isIntact && $1 != nil } }
        } catch {
            return false
        }
        return isIntact
    }

    @Test func theContentsFollowTheSnapshot() throws {
        let reader = try BackupFileReader(Buffer(file), name: "file")
        var chunks: [[UInt8]?] = []
        try reader.readContents { chunks.append($1) }
        #expect(reader.state.hash == source.state.hash && chunks == [Source.bytes(1), Source.bytes(2)])
        #expect(try !BackupFileReader(Buffer(source.snapshot), name: "file").hasContents)
    }

    @Test func everyTruncationAndFlippedBitIsDetected() {
        let file = file
        #expect(isAccepted(file) && !isAccepted(file + [0]))
        for place in file.indices {
            var flipped = file
            flipped[place] ^= 1
            #expect(!isAccepted(Array(file[..<place])) && !isAccepted(flipped), "byte \(place)")
        }
    }

    @Test func theDigestOfAnEtcdSnapshotIsChecked() {
        let padded = source.snapshot + Array(repeating: 0, count: -source.snapshot.count & 511)
        #expect(isAccepted(padded + SHA256.digest(padded)))
        #expect(!isAccepted(padded + SHA256.digest([1])))
    }

    @Test(arguments: [0, 200, UInt64.max]) func theOutlineIsTheSameWithoutTheState(decodedBytes: UInt64) throws {
        var scanner = SnapshotScanner(decodedBytes: decodedBytes)
        for byte in source.snapshot { try scanner.add([byte]) }
        let outline = try scanner.finish()
        #expect(
            outline.chunks() == [Source.chunk(1), Source.chunk(2)] && outline.heapCount == 3 && outline.keyCount == 1)
        #expect(
            outline.revision == source.state.lastApplied && outline.clusterID == source.state.configuration.clusterID)
        // By reflection, so that a new field is compared too.
        func fields(_ outline: SnapshotOutline) -> [String] {
            Mirror(reflecting: outline).children.filter { $0.label != "archive" }.map { "\($0)" }
        }
        #expect(outline.lastTimestamp > 0 && fields(outline) == fields(SnapshotOutline(source.state)))
    }
}
