import Etcd
import EtcdAPI
import StateMachine
import Testing

@Suite struct MessageTests {
    private let put = PutRequest.with { ($0.key, $0.lease, $0.prevKV) = ([97], 300, true) }

    @Test func bothFormsLeaveOutWhatIsEmpty() {
        #expect(Encoding.protobuf.encode(put) == [0x0A, 1, 97, 0x18, 0xAC, 2, 0x20, 1])
        #expect(Encoding.json.encode(put) == bytes(#"{"key":"YQ==","lease":"300","prev_kv":true}"#))
    }

    @Test func otherSpellingsAreReadAndUnknownFieldsSkipped() throws {
        #expect(
            try Encoding.json.decode(bytes(#"{"key":"YQ","lease":300,"prevKv":true,"value":null,"x":[]}"#)[...]) == put)
        #expect(try Encoding.protobuf.decode([0x7A, 1, 0, 0x20, 1, 0x18, 0xAC, 2, 0x0A, 1, 97]) == put)
    }

    @Test(arguments: [Encoding.protobuf, .json]) func aMessageThatIsCutOrTooDeepIsRefused(encoding: Encoding) throws {
        let operation = RequestOp.together([.set("a", String(repeating: "x", count: 200), lease: -1), .all()])
        let whole = encoding.encode(operation)
        #expect(try encoding.decode(whole[...]) == operation)
        let deep = encoding.encode((0..<40).reduce(operation) { inner, _ in RequestOp.together([inner]) })
        for input in (1..<whole.count).map({ whole[..<$0] }) + [deep[...]] {
            #expect(throws: MalformedMessage.self) { try encoding.decode(input) as RequestOp }
        }
    }

    @Test(
        arguments: [
            (EtcdCommand.beginCounting, []), (.operation(.set("a")), [0x0A, 5, 0x12, 3, 0x0A, 1, 97]),
            (.compaction(.with { $0.revision = 5 }), [0x12, 2, 8, 5]),
            (.grant(.with { ($0.ttl, $0.id) = (5, 7) }), [0x1A, 4, 8, 5, 0x10, 7]),
            (.revoke(.with { $0.id = 7 }), [0x22, 2, 8, 7]), (.alarm(AlarmRequest()), [0x2A, 0]),
        ] as [(EtcdCommand, [UInt8])])
    func commandsKeepTheirBytesInTheLog(command: EtcdCommand, encoded: [UInt8]) throws {
        #expect(Encoding.protobuf.encode(command) == encoded)
        #expect(try Encoding.protobuf.decode(encoded[...]) == command)
    }

    @Test(arguments: ["{}", #"{"request_put":{"key":"YQ=="},"request_txn":{}}"#])
    func anOperationIsExactlyOneRequest(json: String) throws {
        let operation: RequestOp = try Encoding.json.decode(bytes(json)[...])
        #expect(operation == (json == "{}" ? .empty : .ambiguous))
        #expect(throws: EtcdError.self) { try operation.validate(RequestLimits()) }
    }

    @Test func aLargeMessageIsRefusedByItsPrefix() {
        var input: ArraySlice<UInt8> = [0, 0, 0, 1, 0]
        #expect(throws: EtcdError.self) { try GRPC.takeMessage(from: &input, maximumSize: 255) }
    }
}
