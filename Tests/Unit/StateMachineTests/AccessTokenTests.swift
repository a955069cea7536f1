import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite("Tokens")
struct AccessTokenTests {
    /// A state whose tokens a test changes within an expectation.
    private final class Machine {
        private(set) var state = StateMachine()

        func after(_ command: TokenCommand, at time: UInt64 = 5) -> Outcome? {
            state.applyNext(Command(.token(command)), at: time)
        }
    }

    private static func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

    private static func secret(_ id: UInt64, digest: UInt8 = 1) -> AccessToken.Secret {
        AccessToken.Secret(id: id, digest: [UInt8](repeating: digest, count: 32))
    }

    private static let reader = AccessRules(read: [.init(resource: .keys, name: bytes("a/"), isPrefix: true)])

    private static func create(
        _ name: String, _ secret: AccessToken.Secret?, _ rules: AccessRules = reader, expiresAt: UInt64? = nil
    ) -> TokenCommand {
        .create(name: bytes(name), secret, rules, expiresAt: expiresAt, by: bytes("root"))
    }

    @Test("a token is created once; the first one closes the cluster")
    func creation() throws {
        let machine = Machine()
        #expect(!machine.state.isClosed && machine.state.tokenRevision == 0)
        #expect(machine.after(Self.create("b", Self.secret(1), expiresAt: 90)) == .token(.created(revision: 1)))
        #expect(machine.state.isClosed && machine.state.tokenRevision == 1)
        // The copy of a request, whose expiry the node computes anew.
        #expect(machine.after(Self.create("b", Self.secret(1), expiresAt: 91)) == .token(.unchanged(revision: 2)))
        #expect(machine.after(Self.create("b", Self.secret(1, digest: 2))) == .token(.exists))
        #expect(machine.after(Self.create("b", Self.secret(2))) == .token(.exists))
        #expect(machine.after(Self.create("b", Self.secret(1), .everything)) == .token(.exists))
        #expect(machine.after(Self.create("c", Self.secret(1))) == .token(.exists), "the id is another token's")
        #expect(machine.state.tokenRevision == 1 && machine.state.allTokens.count == 1)
        #expect(machine.after(Self.create("a", Self.secret(2), .everything), at: 7) == .token(.created(revision: 7)))
        #expect(machine.state.allTokens.map(\.name) == ["a", "b"].map(Self.bytes))

        let token = try #require(machine.state.token(named: Self.bytes("b")))
        #expect(token.rules == Self.reader && token.expiresAt == 90 && token.secrets == [Self.secret(1)])
        #expect(token.createdAt == 5 && token.createdBy == Self.bytes("root"))
        let found = try #require(machine.state.token(bySecret: 1))
        #expect(found.0 == token && found.1 == Self.secret(1) && machine.state.token(bySecret: 3) == nil)
        #expect(machine.state.contentBytes == 0, "the quota is for the data of clients")
    }

    @Test("the rules of requests without a token have no secret, and are replaced only after they are revoked")
    func anonymous() {
        let machine = Machine()
        #expect(machine.after(Self.create("anonymous", nil)) == .token(.created(revision: 1)))
        #expect(machine.state.isClosed)
        #expect(machine.after(Self.create("anonymous", nil)) == .token(.unchanged(revision: 2)))
        #expect(machine.after(Self.create("anonymous", nil, .nothing)) == .token(.exists))
        let rotation = TokenCommand.rotate(name: AccessToken.anonymousName, Self.secret(1), oldExpiresAt: 1)
        #expect(machine.after(rotation) == .token(.unknown))
        for wrong in [Self.create("anonymous", Self.secret(1)), Self.create("other", nil)] {
            guard case .invalid = machine.after(wrong) else {
                Issue.record("\(wrong) was carried out")
                continue
            }
        }
    }

    @Test("a new secret replaces the present one, which stays valid for a while, and the one before that ends")
    func rotation() {
        let machine = Machine()
        func rotate(to secret: AccessToken.Secret, _ expiry: UInt64, _ name: String = "t") -> Outcome? {
            machine.after(.rotate(name: Self.bytes(name), secret, oldExpiresAt: expiry))
        }
        func secrets() -> [AccessToken.Secret]? { machine.state.token(named: Self.bytes("t"))?.secrets }
        func old(_ id: UInt64, until expiry: UInt64) -> AccessToken.Secret {
            AccessToken.Secret(id: id, digest: Self.secret(id).digest, expiresAt: expiry)
        }
        #expect(rotate(to: Self.secret(1), 9) == .token(.unknown))
        #expect(machine.after(Self.create("t", Self.secret(1))) == .token(.created(revision: 2)))
        #expect(rotate(to: Self.secret(2), 100) == .token(.rotated(revision: 3)))
        #expect(secrets() == [Self.secret(2), old(1, until: 100)] && machine.state.tokenRevision == 3)
        // A copy of the request does not touch the old secret.
        #expect(rotate(to: Self.secret(2), 200) == .token(.rotated(revision: 4)))
        #expect(secrets() == [Self.secret(2), old(1, until: 100)] && machine.state.tokenRevision == 3)
        #expect(rotate(to: Self.secret(1), 200) == .token(.exists), "it was rotated out")
        #expect(machine.after(Self.create("u", Self.secret(3))) == .token(.created(revision: 6)))
        #expect(rotate(to: Self.secret(3), 200) == .token(.exists), "the id is another token's")
        #expect(rotate(to: Self.secret(4), 300) == .token(.rotated(revision: 8)))
        #expect(secrets() == [Self.secret(4), old(2, until: 300)])
        #expect(machine.state.token(bySecret: 1) == nil && machine.state.token(bySecret: 2)?.1.expiresAt == 300)
        #expect(
            machine.after(Self.create("v", Self.secret(1))) == .token(.created(revision: 9)), "the id is free again")
    }

    @Test("without its last token a cluster stays closed, until it is opened")
    func revocation() {
        let machine = Machine()
        #expect(machine.after(.open) == .token(.revoked(revision: 1, existed: false)))
        #expect(machine.after(.revoke(name: Self.bytes("t"))) == .token(.revoked(revision: 2, existed: false)))
        #expect(machine.state.tokenRevision == 0 && machine.state.tokens.hash == .zero)
        #expect(machine.after(Self.create("t", Self.secret(1))) == .token(.created(revision: 3)))
        #expect(machine.after(.revoke(name: Self.bytes("t"))) == .token(.revoked(revision: 4, existed: true)))
        #expect(machine.state.token(bySecret: 1) == nil && machine.state.allTokens.isEmpty)
        #expect(machine.state.isClosed && machine.state.tokenRevision == 4 && machine.state.tokens.bytes == 0)
        #expect(machine.after(Self.create("t", Self.secret(1))) == .token(.created(revision: 5)))
        #expect(machine.after(.open) == .token(.revoked(revision: 6, existed: true)))
        #expect(!machine.state.isClosed && machine.state.allTokens.isEmpty && machine.state.tokenRevision == 6)
        #expect(machine.state.token(bySecret: 1) == nil && machine.state.tokens.bytes == 0)
    }

    @Test("there are limits: to their number, and to what all of them take", .slow)
    func limits() {
        var tokens = AccessTokens()
        func create(_ number: Int, _ rules: AccessRules = .nothing) -> TokenOutcome {
            tokens.perform(Self.create("t\(number)", Self.secret(UInt64(number)), rules), timestamp: 1, index: 1)
        }
        for number in 0..<AccessTokens.maximumCount {
            guard create(number) == .created(revision: 1) else {
                Issue.record("\(number) tokens are too many")
                return
            }
        }
        let (more, again) = (create(AccessTokens.maximumCount), create(7))
        #expect(more == .full && again == .unchanged(revision: 1))

        tokens = AccessTokens()
        let scope = AccessRules.Scope(resource: .keys, name: [UInt8](repeating: 0x61, count: 1024), isPrefix: true)
        let long = AccessRules(read: Array(repeating: scope, count: AccessRules.maximumStoredScopes))
        var count = 0
        while create(count, long) == .created(revision: 1) { count += 1 }
        #expect(count > 900 && count < 1000 && tokens.bytes <= AccessTokens.maximumBytes)
    }

    @Test("rules of any number are stored as at most 64 scopes", arguments: 0...AccessRules.maximumScopes)
    func packing(count: Int) throws {
        var random = SeededRandom(seed: UInt64(count))
        let scopes = (0..<count).map { _ in
            let name: [UInt8] = (0..<Int.random(in: 0...500, using: &random)).map { _ in
                [0x61, 0, 255].randomElement(using: &random) ?? UInt8(0)
            }
            let resource = AccessRules.Resource.allCases.randomElement(using: &random) ?? .keys
            return AccessRules.Scope(resource: resource, name: name, isPrefix: Bool.random(using: &random))
        }
        let rules = AccessRules(read: Array(scopes.prefix(count / 3)), write: Array(scopes.dropFirst(count / 3)))
        let stored = try #require(rules.packed)
        #expect(stored.scopeCount <= AccessRules.maximumStoredScopes && (stored == rules) == (count <= 64))
        #expect(stored.byteCount == rules.byteCount)
        let command = Command(.token(Self.create("a", Self.secret(1), rules)))
        #expect(command.encode() == Command(.token(Self.create("a", Self.secret(1), stored))).encode())
        #expect(try Command.decode(command.encode()) == command)
    }

    @Test("a rule that only resembles a packed one stays as it is")
    func resemblingPacked() {
        let rules = AccessRules(read: [.init(resource: .leases, name: [255, 0, 1, 1, 1, 0], isPrefix: false)])
        #expect(rules.unpacked == rules)
    }

    @Test("an open cluster that never had tokens has none of their bytes in its snapshot")
    func nothingToTell() {
        let machine = Machine()
        #expect(machine.after(.open) == .token(.revoked(revision: 1, existed: false)))
        func kinds() -> [UInt8] { machine.state.snapshotFrames.dropFirst().map { $0[SnapshotFormat.frameHeaderSize] } }
        #expect(!kinds().contains(StateMachine.Part.tokens.rawValue))
        #expect(machine.after(Self.create("t", Self.secret(1))) == .token(.created(revision: 2)))
        #expect(kinds().contains(StateMachine.Part.tokens.rawValue))
    }

    @Test("tokens go with their state into another cluster")
    func rebased() {
        let machine = Machine()
        #expect(machine.after(Self.create("t", Self.secret(1))) == .token(.created(revision: 1)))
        let other = machine.state.rebased(to: LogPosition(index: 9, term: 3), configuration: .none)
        #expect(other.isClosed && other.allTokens == machine.state.allTokens && other.tokenRevision == 1)
    }
}
