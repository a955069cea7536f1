import Glibc
import Testing

@testable import Fixtures
@testable import Storage

struct LargeFileTests {
    @Test("A large file is freed in slices, but not while it has another name")
    func slices() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let path = "\(folder.path)/large"
        let descriptor = creat(path, 0o600)
        defer { close(descriptor) }
        #expect(LargeFile(path) == nil && ftruncate(descriptor, 10 * LargeFile.sliceBytes) == 0)
        let file = try #require(LargeFile(path))
        #expect(link(path, path + ".copy") == 0 && unlink(path) == 0 && !file.freeSlice())
        #expect(unlink(path + ".copy") == 0)
        for left in (0..<10).reversed() {
            #expect(file.freeSlice() == (left > 0) && lseek(descriptor, 0, SEEK_END) == left * LargeFile.sliceBytes)
        }
    }
}
