import Testing

@testable import Console

@Suite struct ArgumentsTests {
    @Test func theWordsAreThoseOfMain() {
        #expect(Arguments.words.count == CommandLine.arguments.count - 1)
        #expect(Arguments.texts == Array(CommandLine.arguments.dropFirst()))
    }

    @Test func aStrangeWordIsShownByteForByte() {
        let error = NotText(word: [0x6B, 0xE8, 0x0A])
        #expect("\(error)" == #"'k\xe8\x0a' is not UTF-8, as names, keys and paths must be"#)
    }
}
