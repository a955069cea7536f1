import Console
import Testing

@Suite struct DurationTextTests {
    @Test(
        arguments: [("0", 0), ("7", 70), ("500ms", 500), ("5s", 5000), ("1h30m", 5_400_000), ("2d1ms", 172_800_001)]
            as [(String, UInt64)])
    func parses(text: String, milliseconds: UInt64) {
        #expect(DurationText.milliseconds(text, bareUnit: 10) == milliseconds)
    }

    @Test(arguments: [
        "", "s", "-1s", "+1s", "1.5s", "1 s", "1h30", "1w", "٣s", "18446744073709551615", "18446744073709551615ms1ms",
    ])
    func rejects(text: String) { #expect(DurationText.milliseconds(text, bareUnit: 10) == nil) }
}
