import StateMachine
import Testing

@Suite("What tokens allow")
struct AccessRulesTests {
    /// A scope as people write it: `*` at the end means whatever follows.
    private static func scope(_ text: String, _ resource: AccessRules.Resource = .keys) -> AccessRules.Scope {
        let isPrefix = text.hasSuffix("*")
        return .init(
            resource: resource, name: Array((isPrefix ? String(text.dropLast()) : text).utf8), isPrefix: isPrefix)
    }

    private static func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

    @Test("a scope has exactly one name, or all that begin with it")
    func names() {
        let cases: [(scope: String, has: [String], hasNot: [String])] = [
            ("app/*", ["app/", "app/a", "app/*"], ["app", "apple", "ap", "", "App/a"]),
            ("app", ["app"], ["app/", "apple", "ap", ""]),
            ("*", ["", "a", "*"], []),
            ("", [""], ["a"]),
        ]
        for (text, has, hasNot) in cases {
            for name in has { #expect(Self.scope(text).contains(Self.bytes(name)), "\(text) has not \(name)") }
            for name in hasNot { #expect(!Self.scope(text).contains(Self.bytes(name)), "\(text) has \(name)") }
        }
    }

    @Test("a scope has all names with a prefix only if it is that or a shorter one")
    func prefixes() {
        #expect(Self.scope("app/*").contains(prefix: Self.bytes("app/")))
        #expect(Self.scope("app/*").contains(prefix: Self.bytes("app/x")))
        for prefix in ["app", "", "apple"] { #expect(!Self.scope("app/*").contains(prefix: Self.bytes(prefix))) }
        #expect(!Self.scope("app").contains(prefix: Self.bytes("app")), "names that begin with app are more than one")
        #expect(Self.scope("*").contains(prefix: []))
    }

    @Test("writing includes reading, and each kind is for itself")
    func rules() {
        let rules = AccessRules(
            read: [Self.scope("a"), Self.scope("logs/*", .sessions)],
            write: [Self.scope("b*"), Self.scope("h", .heaps)])
        #expect(rules.mayRead(.keys, Self.bytes("a")) && !rules.mayWrite(.keys, Self.bytes("a")))
        #expect(rules.mayRead(.keys, Self.bytes("bc")) && rules.mayWrite(.keys, Self.bytes("bc")))
        #expect(rules.mayRead(.sessions, Self.bytes("logs/1")) && !rules.mayWrite(.sessions, Self.bytes("logs/1")))
        #expect(!rules.mayRead(.keys, Self.bytes("logs/1")) && !rules.mayRead(.heaps, Self.bytes("a")))
        #expect(!rules.mayRead(.sessions, Self.bytes("h")) && rules.mayWrite(.heaps, Self.bytes("h")))
        for resource in AccessRules.Resource.allCases {
            #expect(AccessRules.everything.mayWrite(resource, [1]) && AccessRules.everything.mayRead(resource, [1]))
            #expect(!AccessRules.nothing.mayWrite(resource, [1]) && !AccessRules.nothing.mayRead(resource, [1]))
        }
    }

    @Test("a list is narrowed to what may be read of it")
    func narrowed() {
        func narrowed(_ rules: [String], _ prefix: String) -> AccessRules.Scope? {
            let half = rules.count / 2
            let other = Self.scope("*", .heaps)
            let rules = AccessRules(
                read: [other] + rules[..<half].map { Self.scope($0) }, write: rules[half...].map { Self.scope($0) })
            return rules.narrowed(.keys, prefix: Self.bytes(prefix))
        }
        #expect(narrowed(["kv/app/*"], "kv/app/") == Self.scope("kv/app/*"))
        #expect(narrowed(["kv/app/*"], "kv/app/x") == Self.scope("kv/app/x*"), "the whole prefix, not the rule")
        #expect(narrowed(["kv/app/*"], "kv/app") == Self.scope("kv/app/*"), "apple is not in it")
        #expect(narrowed(["kv/app/*"], "") == Self.scope("kv/app/*"))
        #expect(narrowed(["kv/app/*"], "kv/apple") == nil)
        #expect(narrowed(["one"], "") == Self.scope("one") && narrowed(["one"], "one") == Self.scope("one"))
        #expect(narrowed(["one"], "one/") == nil)
        #expect(narrowed(["a/*", "b/*"], "") == nil, "two that have no prefix of their own")
        #expect(narrowed(["a/*", "b/*"], "b") == Self.scope("b/*"))
        #expect(
            narrowed(["a/x", "a/*", "a/x", "a/y/*", "a/*"], "") == Self.scope("a/*"), "one has what the others have")
        #expect(narrowed(["a", "a/*"], "a") == nil && narrowed(["a", "a*"], "") == Self.scope("a*"))
        #expect(narrowed(["*"], "") == Self.scope("*") && narrowed([], "") == nil)
        #expect(
            AccessRules.everything.narrowed(.sessions, prefix: [1])
                == .init(resource: .sessions, name: [1], isPrefix: true))
        #expect(AccessRules.nothing.narrowed(.keys, prefix: []) == nil)
    }
}
