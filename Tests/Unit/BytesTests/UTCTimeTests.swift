import Bytes
import Testing

@Suite struct UTCTimeTests {
    @Test(arguments: [
        ("2024-02-29", "2024-02-29T00:00:00.000Z"), ("2026-12-24 18:05", "2026-12-24T18:05:00.000Z"),
        ("2026-01-01T00:30:09.1239+01:00", "2025-12-31T23:30:09.123Z"),
        ("1970-01-01t00:00:00.5z", "1970-01-01T00:00:00.500Z"),
        ("2026-12-24T18:00-05:30", "2026-12-24T23:30:00.000Z"),
        ("2026-12-24T18:00:00-0530", "2026-12-24T23:30:00.000Z"),
    ])
    func timesAreParsed(text: String, expected: String) {
        #expect(UTCTime.milliseconds(text).map(UTCTime.text(milliseconds:)) == expected)
    }

    @Test(arguments: [0, 1_709_251_199_500, 253_402_300_799_000] as [UInt64])
    func everyMillisecondIsWrittenExactly(start: UInt64) {
        for time in start..<start + 1000 {
            var json = JSONWriter()
            json.value(unixMilliseconds: time)
            #expect(json.bytes == Array("\"\(UTCTime.text(milliseconds: time))\"".utf8))
            #expect(UTCTime.milliseconds(UTCTime.text(milliseconds: time)) == time)
        }
    }

    @Test func lateYearsHaveMoreDigits() {
        #expect(UTCTime.text(milliseconds: 253_402_300_800_001) == "10000-01-01T00:00:00.001Z")
        #expect(UTCTime.text(milliseconds: .max) == "584556019-04-03T14:25:51.615Z")
    }

    @Test(arguments: [
        "", "2026-02-29", "2026-00-10", "2026-13-01", "2026-01-00", "1969-12-31", "0000-01-01", "2026-12-24T24:00",
        "2026-12-24T",
        "2026-12-24T18:00Z1", "2026-12-24T18:00+1", "24.12.2026", "1970-01-01T00:00+01:00",
        "2026-12-24T1800", "2026-12-24T18:00+010", "2026-12-24T18:00+01000", "2026-12-24T18:00+0160",
    ])
    func otherTextIsRejected(text: String) { #expect(UTCTime.milliseconds(text) == nil) }
}
