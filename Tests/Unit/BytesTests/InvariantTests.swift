import Bytes
import Testing

@Suite struct InvariantTests {
    @Test func anAbortNamesTheBrokenInvariant() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            var writer = JSONWriter()
            writer.key("k")
        }
        let output = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
        #expect(output.contains("broken invariant: the key k stands outside an object"), "\(output.prefix(300))")
    }
}
