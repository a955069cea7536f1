import DataFiles
import Diagnostics
import PeerProtocol
import Raft
import Testing

@testable import Chunks

struct WriteGroupTests {
    /// Requests holds of different chunks in one turn, and returns their bytes.
    private func hold(_ sizes: [Int], at node: TestNode) throws -> [[UInt8]] {
        let all = sizes.enumerated().map { [UInt8](repeating: UInt8($0.offset), count: $0.element) }
        for bytes in all {
            let chunk = Chunk(id: TestNode.digest(bytes), size: bytes.count)
            node.receive(.hold(Hold(chunk, sweep: 0, isRenewal: false, bytes: bytes)))
        }
        try node.run { node.replies.count == all.count }
        node.run(seconds: 1)
        return all
    }

    /// The lengths of the runs of consecutive file syncs.
    private func groups(of node: TestNode) -> [Int] {
        node.performed.split(whereSeparator: { if case .sync = $0 { false } else { true } }).map { $0.count }
    }

    @Test(arguments: [(16, [16, 16, 8]), (1, [Int](repeating: 1, count: 40))])
    func concurrentSmallChunksAreSyncedInGroups(maxOpenFiles: Int, expected: [Int]) throws {
        let node = TestNode(voters: 3) { contents, _ in contents.maxOpenFiles = maxOpenFiles }
        let all = try hold(Array(repeating: 100, count: 40), at: node)
        #expect(node.replies.allSatisfy { $0 == .held } && all.allSatisfy { node.has($0) })
        #expect(groups(of: node) == expected)
        #expect(node.performed.filter { $0 == .syncDirectory(path: ChunkFile.directory) }.count == 1)
    }

    @Test func aLargeChunkIsAGroupByItself() throws {
        let node = TestNode(voters: 3)
        let all = try hold([10, 10, WriteGroup.maximumBytes + 1, 10, 10, 10], at: node)
        #expect(groups(of: node) == [2, 1, 3] && all.allSatisfy { node.has($0) })
    }

    /// The job has two groups, four operations for each file, and the directory's sync.
    @Test(arguments: 0...20)
    func aStalledJobHoldsNothingAndLeavesNoUnfinishedFile(position: Int) throws {
        let node = TestNode(voters: 3) { contents, _ in contents.maxOpenFiles = 3 }
        node.stallPosition = position
        let all = try hold(Array(repeating: 100, count: 5), at: node)
        #expect(node.replies == all.map { _ in ChunkResponse.noRoom(reason: "I/O error") })
        var unfinished: Set<String> = []
        for operation in node.performed {
            switch operation {
            case .create(let path): unfinished.insert(path)
            case .rename(let path, _), .remove(let path):
                let existed = unfinished.remove(path) != nil
                #expect(existed)
            default: break
            }
        }
        #expect(unfinished.isEmpty && node.store.status.size == UInt64(4096 * node.files.contents.count))
    }
}
