import Bytes
import CLibSSL
import Glibc
import Testing
import Tiers

@testable import TLS

/// What two sides say to each other, however the bytes arrive.
@Suite struct ConversationTests {
    @Test func everyByteMayComeAlone() throws {
        let conversation = try Identities.conversation()
        conversation.pieceLength = { 1 }
        try talk(conversation, count: 1000)
    }

    @Test(arguments: [UInt64.random(in: 0 ... .max), 1, 2, 3])
    func bytesMayComeInAnyPieces(seed: UInt64) throws {
        print("TLS in pieces: seed \(seed)")
        var random = Splitter(random: SeededRandom(seed: seed))
        let conversation = try Identities.conversation()
        conversation.pieceLength = { random.next() }
        try talk(conversation, count: 100_000)
    }

    @Test func version12IsSpokenToo() throws {
        let client = try TLSContext.client(trusting: Identities.authority.get(), key: Identities.client.get())
        SSL_CTX_ctrl(client.settings.pointer, SSL_CTRL_SET_MAX_PROTO_VERSION, Int(TLS1_2_VERSION), nil)
        let server = try TLSContext.server(Identities.server.get(), clientAuthority: Identities.authority.get())
        let conversation = try Conversation(client, server, serverName: "server.example")
        conversation.pieceLength = { 7 }
        try talk(conversation, count: 50_000)
        #expect(SSL_version(conversation.server.ssl) == TLS1_2_VERSION)
        #expect(conversation.server.peerNames == ["node_1", "10.0.0.1"])
    }

    /// Shakes hands, and sends `count` bytes each way.
    private func talk(_ conversation: Conversation, count: Int) throws {
        conversation.run()
        #expect(conversation.clientError == nil && conversation.serverError == nil)
        try #require(conversation.client.isEstablished && conversation.server.isEstablished)
        let question = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 7) }
        try conversation.client.send(question)
        try conversation.server.send(question.reversed())
        conversation.run()
        #expect(conversation.receivedByServer == question)
        #expect(conversation.receivedByClient == question.reversed())
    }

    @Test func messagesSentTogetherArriveTogether() throws {
        let conversation = try Identities.conversation()
        conversation.run()
        for text in ["one ", "", "two ", "three"] { try conversation.client.send(Array(text.utf8)) }
        #expect(try conversation.server.receive(conversation.client.takeOutput()) == Array("one two three".utf8))
    }

    @Test func eachSideSaysWhenItIsDone() throws {
        let conversation = try Identities.conversation()
        conversation.client.close()
        conversation.run()
        try #require(conversation.client.isEstablished, "closing before the handshake has no effect")
        try conversation.client.send([1])
        conversation.client.close()
        conversation.client.close()
        conversation.run()
        #expect(conversation.server.hasReceivedEnd && !conversation.client.hasReceivedEnd)
        try conversation.server.send([2])
        conversation.server.close()
        conversation.run()
        #expect(conversation.client.hasReceivedEnd)
        #expect(conversation.receivedByServer == [1] && conversation.receivedByClient == [2])
        #expect(try conversation.client.receive([1, 2, 3]) == [], "what follows the end is left out")
    }

    @Test func changedBytesEndTheSession() throws {
        let conversation = try Identities.conversation()
        conversation.run()
        try conversation.client.send([1, 2, 3])
        var bytes = conversation.client.takeOutput()
        bytes[bytes.count - 1] ^= 1
        let error = try #require(throws: TLSError.self) { try conversation.server.receive(bytes) }
        #expect(!error.isRefusalByPeer)
        #expect(throws: error) { try conversation.server.receive([]) }
        #expect(throws: error) { try conversation.server.send([1]) }
        conversation.run()
        #expect(conversation.clientError?.isRefusalByPeer == true, "the alert arrives")
    }

    @Test(.slow) func sessionsLeaveNothingBehind() async {
        await #expect(processExitsWith: .success) {
            func talk(_ times: Int) throws {
                let client = try TLSContext.client(trusting: Identities.authority.get(), key: Identities.client.get())
                let server = try TLSContext.server(
                    Identities.server.get(), clientAuthority: Identities.authority.get())
                for _ in 0..<times {
                    let conversation = try Conversation(client, server, serverName: "server.example")
                    conversation.run()
                    precondition(conversation.server.peerNames.first == "node_1")
                    // Half of them end in the middle of something.
                    try conversation.client.send([1, 2, 3])
                    if times % 2 == 0 { conversation.run() }
                }
            }
            func usedKilobytes() -> Int {
                // A sanitizer keeps freed memory resident.
                if let counter = dlsym(nil, "__sanitizer_get_current_allocated_bytes") {
                    return unsafeBitCast(counter, to: (@convention(c) () -> Int).self)() / 1024
                }
                let file = open("/proc/self/statm", O_RDONLY)
                defer { close(file) }
                let line = String(unsafeUninitializedCapacity: 256) { read(file, $0.baseAddress, $0.count) }
                guard let pages = Int(line.split(separator: " ")[1]) else { preconditionFailure(line) }
                return pages * Int(getpagesize()) / 1024
            }
            try talk(100)
            let before = usedKilobytes()
            try talk(1000)
            // A session that stayed would take more than 10 KB.
            let growth = usedKilobytes() - before
            precondition(growth < 2000, "1000 sessions left \(growth) KB behind")
        }
    }
}

/// The lengths of pieces, from a seed: short ones and long ones.
private struct Splitter {
    var random: SeededRandom

    mutating func next() -> Int {
        let bits = random.next()
        return 1 + Int(bits >> 8) % [4, 100, 2000, 40_000][Int(bits % 4)]
    }
}
