import HTTP
import Testing

@Suite final class ResponseBudgetTests {
    private static let mebibyte = 1 << 20
    private let budget = ResponseBudget(poolBytes: 128 * mebibyte)
    private var permits: [String: ResponseBudget.Permit] = [:]
    private var cancelled: Set<String> = []

    private var granted: [String] { permits.keys.sorted() }

    private func ask(
        _ name: String, _ mebibytes: Int, from account: ResponseBudget.Account? = nil, isEstimate: Bool = false
    ) {
        (account ?? ResponseBudget.Account(in: budget)).reserve(
            mebibytes * Self.mebibyte, isEstimate: isEstimate,
            while: { [weak self] in self?.cancelled.contains(name) == false }
        ) { [unowned self] in permits[name] = $0 }
    }

    private func release(_ name: String) { withExtendedLifetime(permits.removeValue(forKey: name)) {} }

    @Test func largeResponsesWaitInOrderAndPagesPassThem() {
        for (name, size) in [("a", 100), ("b", 500), ("c", 20), ("d", 20), ("page", 3)] { ask(name, size) }
        #expect(granted == ["a", "page"])
        release("a")
        #expect(granted == ["b", "page"], "one that exceeds the pool is admitted alone")
        cancelled = ["c"]
        release("b")
        #expect(granted == ["d", "page"] && budget.usedBytes == 23 * Self.mebibyte)
    }

    @Test func oneConnectionCannotTakeAPool() {
        let hoarder = ResponseBudget.Account(in: budget)
        for number in 0..<100 { ask("hoarded \(number)", 4, from: hoarder) }
        ask("other", 4)
        #expect(granted == ["hoarded 0", "hoarded 1", "other"] && hoarder.isContended)
        #expect(!ResponseBudget.Account(in: budget).isContended)
    }

    @Test func anEstimateIsSettledBeforeTheNextIsAdmitted() {
        for name in ["a", "b", "c"] { ask(name, 4, isEstimate: true) }
        #expect(granted == ["a"])
        let first = permits["a"]
        first?.settle(byteCount: 50 * Self.mebibyte)
        #expect(granted == ["a", "b"])
        let second = permits["b"]
        second?.settle(byteCount: 78 * Self.mebibyte)
        #expect(granted == ["a", "b"])
        release("b")
        withExtendedLifetime(second) { second?.settle(byteCount: 0) }
        #expect(granted == ["a", "c"])
    }
}
