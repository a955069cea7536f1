import StateMachine
import Testing

@Suite struct ReleaseTests {
    @Test func releasesAreReadAndOrderedByTheirNumbers() {
        #expect(Release("0.3.0") == Release(0, 3))
        #expect(Release("1") == Release(1, 0, 0))
        #expect(Release("0.10.0")! > Release("0.9.12")!)
        for text in ["", "x", "1.", ".1", "1.2.3.4", "1.-2", "1.2-beta"] { #expect(Release(text) == nil, "\(text)") }
    }
}
