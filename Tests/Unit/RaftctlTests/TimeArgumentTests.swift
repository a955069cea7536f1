import Testing

@testable import raftctl

@Suite struct TimeArgumentTests {
    @Test(arguments: [
        "1970-01-02T00:00:01Z", "1970-01-02T09:00:01+0900", "1970-01-01 19:00:01.000123-05",
        "Fri 1970-01-02 00:00:01 UTC",
        "1970-01-02T05:30:01,000000000+05:30", "1970-01-02 01:00:01 +0100",
    ])
    func commonSpellingsMeanTheSameTime(text: String) { #expect(TimeArgument.milliseconds(text) == 86_401_000) }

    @Test func aDateIsNoOffsetAndZoneNamesAreRejected() {
        #expect(TimeArgument.milliseconds("1970-01-02") == 86_400_000)
        #expect(TimeArgument.milliseconds("1970-01-02 00:00:01 CET") == nil)
    }
}
