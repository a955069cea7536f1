/// The matches that the steps of one request have found.
public struct SearchPage {
    private static let maximumSteps: Int = 16

    private var rest: SessionSearch
    private var matches: [SessionSearch.Match] = []
    private var steps: Int = 0

    public init(_ search: SessionSearch) {
        rest = search
        rest.defersScan = true
    }

    /// Its answer is ``SessionAnswer/unscanned(_:)``.
    public var nextStep: SessionQuery { .matches(rest) }
    public var isComplete: Bool { rest.start == nil || rest.limit == 0 || steps == Self.maximumSteps }
    public var answer: SessionAnswer { .matches(matches, next: rest.start) }

    /// Takes the result of ``SearchStep/scan()``. ``isComplete`` and ``answer`` need at least one.
    public mutating func add(_ found: [SessionSearch.Match], next: SessionSearch.Cursor?) {
        matches += found
        rest.limit -= found.count
        rest.start = next
        steps += 1
    }
}
