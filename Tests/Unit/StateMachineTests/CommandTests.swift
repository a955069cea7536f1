import Bytes
import Raft
import StateMachine
import Testing

@Suite("Commands and outcomes as bytes")
struct CommandTests {
    private static let request = RequestID(
        instance: InstanceID(high: 0x0102_0304_0506_0708, low: 0x1112_1314_1516_1718), boot: 3, sequence: 9
    )

    private static let commands: [Command] = [
        Command(.put(key: [0x6B], value: [], condition: .none)),
        Command(.put(key: Array("key".utf8), value: [0, 0xFF, 7], condition: .absent)),
        Command(.put(key: [0x6B], value: [UInt8](repeating: 1, count: 300), condition: .exists), requestID: request),
        Command(.delete(key: [0x6B], condition: .none), requestID: request, completedBelow: 9),
        Command(
            .delete(key: [0x6B], condition: .matchesAny(revisions: [1, .max])), requestID: request, completedBelow: 4),
        Command(.put(key: [0x6B], value: [1], condition: .matchesAny(revisions: []))),
        Command(.put(key: [0x6B], value: [1], condition: .exists), idempotencyKey: named),
        Command(.delete(key: [0x6B], condition: .none), requestID: request, completedBelow: 1, idempotencyKey: named),
        Command(.transaction(Transaction(compare: [], then: [], otherwise: []))),
        Command(
            .transaction(
                Transaction(
                    compare: [
                        Comparison(key: [0x6B], .value([1, 2])), Comparison(key: [0x6B], .revision(.max)),
                        Comparison(key: [0x6B], .exists(true)), Comparison(key: [0x6C], .exists(false)),
                    ],
                    then: [.put(key: [0x6B], value: []), .delete(key: [0x6C]), .get(key: [0x6D])],
                    otherwise: [.get(key: [0x6B]), .put(key: [0x6D], value: [0, 1])])),
            requestID: request, idempotencyKey: named),
        Command(.announce(attributes)),
        Command(
            .announce(
                MemberAttributes(
                    instance: request.instance, nodeID: "n", clientAddress: nil, version: "", maxStateSize: 0,
                    maxValueSize: .max)), requestID: request),
        Command(
            .session(
                SessionCommand(
                    [0x61],
                    .append(
                        SessionEntry(inputHeap: [0x62], outputHeap: [0x63], outputFS: [0x64], code: [0x65, 0x66]),
                        expecting: .heap([0x67]))))),
        Command(
            .session(
                SessionCommand(
                    [0x61],
                    .append(
                        SessionEntry(inputHeap: nil, outputHeap: [0x63], outputFS: nil, code: []), expecting: .empty))),
            requestID: request, idempotencyKey: named),
        Command(
            .session(
                SessionCommand(
                    [0x61],
                    .append(
                        SessionEntry(inputHeap: nil, outputHeap: [0x63], outputFS: nil, code: [], meta: [0x7B, 0x7D]),
                        expecting: .anything, at: 7, tags: [HeapTag(key: [0x61], value: [])])))),
        Command(.session(SessionCommand([0x61], .copy(to: [0x62])))),
        Command(.lease(.grant(name: [0x61], owner: [0x62], value: [], milliseconds: 1000))),
        Command(.lease(.release(LeaseClaim(name: [0x61], token: .max)))),
        Command(.lease(.expire([LeaseClaim(name: [0x61], token: 1), LeaseClaim(name: [0x62], token: 2)], term: 3))),
        Command(.underLease(LeaseClaim(name: [0x61], token: 7), .delete(key: [0x62], condition: .exists))),
        Command(
            .underLease(
                LeaseClaim(name: [0x61], token: 7), ends: true,
                .expiring(.after(milliseconds: 1000), .put(key: [0x62], value: [1], condition: .none)))),
        Command(
            .expiring(
                .with(LeaseClaim(name: [0x61], token: 7)),
                .transaction(Transaction(compare: [], then: [.delete(key: [0x62])], otherwise: [])))),
        Command(.deleteAll(prefix: [])), Command(.deleteAll(prefix: [0x61])),
        Command(.session(SessionCommand([0x61], .fork(to: [0x62])))),
        Command(.session(SessionCommand([0x61], .fork(to: [0x62], through: .max)))),
        Command(.session(SessionCommand([0x61], .trim(before: .max)))),
        Command(.session(SessionCommand(Array("süß".utf8), .delete))),
        Command(
            .heap(
                HeapCommand([0x61], .replace([HeapTag(key: [0x62], value: []), HeapTag(key: [0x63], value: [0x64])])))),
        Command(
            .heap(HeapCommand([0x61], .merge([TagChange(key: [0x62], value: nil), TagChange(key: [0x63], value: [])])))),
        Command(.heap(HeapCommand([0x61], .clear)), idempotencyKey: named),
        Command(
            .mcpSession(.open(mcpSession, revision: Array("2025-11-25".utf8), sessionLog: [0x61])),
            idempotencyKey: named),
        Command(.mcpSession(.close(mcpSession))),
        Command(.mcpSession(.touch([]))),
        Command(.mcpSession(.touch([mcpSession, MCPSessionID(high: 1, low: 0)]))),
        Command(.mcpSession(.subscribe(mcpSession, uri: Array("heap:///h".utf8)))),
        Command(.mcpSession(.unsubscribe(mcpSession, uri: [0x61])), requestID: request),
        Command(
            .token(
                .create(
                    name: [0x61], AccessToken.Secret(id: .max, digest: digest, expiresAt: 3),
                    AccessRules(
                        readsMetrics: true,
                        read: [.init(resource: .keys, name: [], isPrefix: true)],
                        write: [
                            .init(resource: .sessions, name: [0x62], isPrefix: false),
                            .init(resource: .heaps, name: [0xFF], isPrefix: true),
                        ]), expiresAt: .max, by: Array("süß".utf8))), idempotencyKey: named),
        Command(.token(.create(name: AccessToken.anonymousName, nil, .nothing, expiresAt: nil, by: []))),
        Command(.token(.rotate(name: [0x61], AccessToken.Secret(id: 0, digest: digest), oldExpiresAt: 9))),
        Command(.token(.revoke(name: [0x61])), requestID: request),
        Command(.token(.open)),
        Command(.compareHashes),
        Command(.upgrade(to: .v6)),
        Command(.backup(.begin(id: 1, interval: 2))), Command(.backup(.renew(id: 1, revision: nil))),
        Command(.backup(.complete(id: 1, revision: 2, size: 3, location: "süß", isScheduled: true))),
        Command(.backup(.cancel(id: .max))), Command(.backup(.expire(id: 1, renewedAt: 2))),
        Command(.backup(.unschedule)),
        Command(.backup(.ship(Shipment(shipper: 1, host: "ü", location: "s3:b", interval: 5000)))),
        Command(
            .publishSettings(MemberSettings(instance: attributes.instance, maxHistorySize: 1, clientURLs: ["ü", ""]))),
        Command(
            .reportHash(HashReport(instance: request.instance, index: 9, hash: StateHash(high: .max, low: 1))),
            requestID: request),
    ]

    private static let named = IdempotencyKey(scope: Array("PUT a /v1/kv/k".utf8), fingerprint: 0x0102_0304_0506_0708)

    private static let mcpSession = MCPSessionID(high: .max, low: 7)

    /// A command that creates the anonymous token, up to its rules.
    private static let anonymous: [UInt8] = [2, 0, 0, 10, 1, 9] + AccessToken.anonymousName + [0]

    private static let digest = (1...32).map { UInt8($0) }

    private static let attributes = MemberAttributes(
        instance: request.instance, nodeID: "süß", clientAddress: "host:80", version: "1.2", maxStateSize: .max,
        maxValueSize: 7)

    private static let lease = Lease(owner: [0x61], value: [0x62], milliseconds: 1000, token: 7)

    private static let outcomes: [Outcome] = [
        .put(revision: 7, created: true), .put(revision: .max, created: false), .delete(revision: 8, deleted: true),
        .delete(revision: 8, deleted: false), .preconditionFailed(current: nil), .preconditionFailed(current: 0),
        .superseded, .invalid(reason: ""), .invalid(reason: "süß"), .noted, .keyReused, .retryTableFull,
        .session(.appended(index: 0, revision: 7)), .session(.headMismatch(head: nil)),
        .session(.headMismatch(head: [0x61])), .session(.indexMismatch(next: 7)), .session(.entryMissing),
        .lease(.granted(token: 7, milliseconds: 1000)), .lease(.held(CommandTests.lease)), .leaseLost,
        .lease(.released(revision: 7, existed: false)), .lease(.expired(count: 2)), .lease(.tooManyKeys),
        .lease(.grantedBefore(token: 7)),
        .deletedAll(revision: 7, count: 2, next: nil), .deletedAll(revision: 7, count: 10_000, next: [0x61]),
        .session(.forked(revision: 1)), .session(.targetExists),
        .session(.sourceEmpty), .session(.trimmed(revision: 3, removed: .max)),
        .session(.deleted(revision: 3, deleted: true)), .heap(.tags([], revision: 1)),
        .heap(.tags([HeapTag(key: [0x61], value: [])], revision: .max)), .heap(.cleared(revision: 2, deleted: false)),
        .heap(.tooMany), .mcpSession(.done), .mcpSession(.unknown), .mcpSession(.full),
        .token(.created(revision: 1)), .token(.unchanged(revision: .max)), .token(.exists),
        .token(.rotated(revision: 2)),
        .token(.unknown), .token(.full), .token(.revoked(revision: 3, existed: true)),
        .transaction(revision: 9, succeeded: false, results: []),
        .transaction(
            revision: .max, succeeded: true,
            results: [
                .put(created: true), .put(created: false), .delete(deleted: true), .delete(deleted: false), .get(nil),
                .get(Versioned(value: [], revision: 1)), .get(Versioned(value: [1, 2, 3], revision: .max)),
            ]),
    ]

    @Test("a command comes back, and no part of it does", arguments: commands)
    func commandRoundTrip(command: Command) throws {
        let bytes = command.encode()
        #expect(try Command.decode(bytes) == command)
        for count in 0..<bytes.count {
            #expect(throws: ByteReader.Failure.self, "cut to \(count)") { try Command.decode(Array(bytes[..<count])) }
        }
        #expect(throws: ByteReader.Failure.self) { try Command.decode(bytes + [0]) }
    }

    @Test("an outcome comes back, and no part of it does", arguments: outcomes)
    func outcomeRoundTrip(outcome: Outcome) throws {
        let bytes = outcome.encode()
        #expect(try Outcome.decode(bytes) == outcome)
        for count in 0..<bytes.count {
            #expect(throws: ByteReader.Failure.self, "cut to \(count)") { try Outcome.decode(Array(bytes[..<count])) }
        }
        #expect(throws: ByteReader.Failure.self) { try Outcome.decode(bytes + [0]) }
    }

    @Test("the bytes are those that the format names")
    func goldenBytes() {
        let condition = Condition.matchesAny(revisions: [5])
        let command = Command(
            .put(key: Array("k".utf8), value: Array("vw".utf8), condition: condition), requestID: Self.request,
            completedBelow: 2
        )
        #expect(
            Command.payload(timestamp: 0x0A0B, commandBytes: command.encode()) == [
                0x0B, 0x0A, 0, 0, 0, 0, 0, 0,
                1, 1,
                8, 7, 6, 5, 4, 3, 2, 1, 0x18, 0x17, 0x16, 0x15, 0x14, 0x13, 0x12, 0x11,
                3, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0,
                1, 1, 1, 5, 0, 0, 0, 0, 0, 0, 0, 1, 0x6B, 2, 0x76, 0x77,
            ]
        )
        #expect(Command(.delete(key: [0x6B], condition: .absent)).encode() == [1, 0, 2, 3, 1, 0x6B])
        let transaction = Transaction(
            compare: [Comparison(key: [0x6B], .exists(true))], then: [.put(key: [0x6C], value: [7])],
            otherwise: [.get(key: [0x6D])])
        let keyed = Command(
            .transaction(transaction), idempotencyKey: IdempotencyKey(scope: [0x73], fingerprint: 0x0A0B))
        #expect(
            keyed.encode() == [
                2, 0, 1, 1, 0x73, 0x0B, 0x0A, 0, 0, 0, 0, 0, 0,
                3, 1, 1, 0x6B, 3, 1, 1, 1, 1, 0x6C, 1, 7, 1, 3, 1, 0x6D,
            ])
        #expect(Command(.transaction(transaction)).encode().prefix(4) == [2, 0, 0, 3])
        #expect(Command(.compareHashes).encode() == [2, 0, 0, 5])
        let report = HashReport(
            instance: Self.request.instance, index: 0x0A0B, version: 7, hash: StateHash(high: 1, low: 0x0C0D))
        #expect(
            Command(.reportHash(report)).encode() == [
                2, 0, 0, 6, 8, 7, 6, 5, 4, 3, 2, 1, 0x18, 0x17, 0x16, 0x15, 0x14, 0x13, 0x12, 0x11,
                0x0B, 0x0A, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0,
                1, 0, 0, 0, 0, 0, 0, 0, 0x0D, 0x0C, 0, 0, 0, 0, 0, 0,
            ])
        let rules = AccessRules(
            readsMetrics: true, read: [.init(resource: .keys, name: Array("a/".utf8), isPrefix: true)],
            write: [.init(resource: .heaps, name: [0x68], isPrefix: false)])
        let secret = AccessToken.Secret(id: 0x0A0B, digest: Self.digest)
        #expect(
            Command(.token(.create(name: [0x74], secret, rules, expiresAt: 7, by: [0x6F]))).encode()
                == [2, 0, 0, 10, 1, 1, 0x74, 1, 0x0B, 0x0A, 0, 0, 0, 0, 0, 0] + Self.digest + [
                    0, 0, 1, 1, 1, 1, 2, 0x61, 0x2F, 1, 3, 0, 1, 0x68, 1, 7, 0, 0, 0, 0, 0, 0, 0, 1, 0x6F,
                ])
        #expect(Outcome.token(.revoked(revision: 1, existed: true)).encode() == [13, 7, 1, 0, 0, 0, 0, 0, 0, 0, 1])
        #expect(Outcome.put(revision: 1, created: true).encode() == [1, 1, 0, 0, 0, 0, 0, 0, 0, 1])
        #expect(Outcome.preconditionFailed(current: nil).encode() == [3, 0])
    }

    @Test(
        "what no encoder writes is refused",
        arguments: [
            [3, 0, 0, 2, 0, 1, 0x6B],  // a later format
            [2, 0, 2, 0, 1, 0x6B],  // a flag of 2 for the client's key
            [2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1, 0x6B],  // an empty client's key
            [1, 0, 3, 0, 0, 0],  // a transaction in the plain format
            [2, 0, 0, 7, 0, 0, 0],  // a session log without a name
            [2, 0, 0, 10, 5],  // an unknown change of the tokens
            [2, 0, 0, 10, 1, 1, 0x74, 0, 0, 0, 0, 0, 0, 0],  // a token without a secret
            anonymous + [0, 0, 1, 5, 0, 0, 0, 0, 0],  // rules for an unknown kind
            anonymous + [0, 0, 65] + (0..<65).flatMap { _ in [1, 0, 0] as [UInt8] } + [0, 0, 0],  // too many scopes
            [2, 0, 0, 10, 3, 0x81, 1] + [UInt8](repeating: 0x74, count: 129),  // a name that is too long
            [2, 0, 0, 13, 1, 0xE8, 3, 0, 0, 0, 0, 0, 0, 14, 0],  // an expiry of what is not written
            // a lease in a lease
            [2, 0, 0, 12, 1, 0x61, 7, 0, 0, 0, 0, 0, 0, 0, 0, 12, 1, 0x61, 7, 0, 0, 0, 0, 0, 0, 0, 0, 14, 0],
            [1, 0, 5],  // a comparison in the plain format
            [1, 0, 6] + [UInt8](repeating: 0, count: 44),  // a report in the plain format
            [2, 0, 0, 3, 0, 2, 2, 1, 0x6B, 3, 1, 0x6B, 0],  // a branch that names a key twice
            [2, 0, 0, 3, 0, 0xFF, 0xFF, 0xFF, 0xFF, 0x0F, 0],  // more steps than bytes
            [2, 0, 0, 3, 1, 1, 0x6B, 4, 0, 0],  // an unknown comparison
            [2, 0, 0, 3, 0, 1, 4, 1, 0x6B, 0],  // an unknown step
            [2, 0, 0, 3, 0, 1, 3, 1, 0, 0],  // a key that is NUL
            [1, 2, 2, 0, 1, 0x6B],  // a flag of 2
            [1, 0, 3, 0, 1, 0x6B],  // an unknown operation
            [1, 0, 2, 4, 1, 0x6B],  // an unknown condition
            [1, 0, 2, 0, 0],  // an empty key
            [1, 0, 2, 1, 0xFF, 0xFF, 0xFF, 0xFF, 0x0F, 1, 0x6B],  // more revisions than bytes
            [1, 0, 2, 0, 0x81, 0x08] + [UInt8](repeating: 0x6B, count: 1025),  // a key too long
        ] as [[UInt8]]
    )
    func refused(bytes: [UInt8]) {
        #expect(throws: ByteReader.Failure.self) { try Command.decode(bytes) }
    }

    /// A node stops at an unknown operation, since other members have applied it. It skips a malformed one.
    @Test func theOperationsAfterTheLastAreUnknown() {
        let last = Command(.keyClock(.renew([]))).encode()[3]
        for number in 1...UInt8.max {
            let failure = #expect(throws: ByteReader.Failure.self) { try Command.decode([2, 0, 0, number, 0xFF]) }
            #expect((failure == .unknown("the operation \(number) is unknown")) == (number > last), "\(number)")
        }
    }

    @Test("a request that completes itself is refused")
    func completesItself() {
        let sequence = 1 + 1 + 16 + 8
        var bytes = Command(.delete(key: [0x6B], condition: .none), requestID: Self.request, completedBelow: 9).encode()
        #expect(bytes[sequence] == 9)
        bytes[sequence] = 8
        #expect(throws: ByteReader.Failure.self) { try Command.decode(bytes) }
    }
}
