import Glibc
public import Testing

private let tier: String? = getenv("RAFTD_TEST_TIER").map { String(cString: $0) }

extension Trait where Self == ConditionTrait {
    /// For a test that takes over about 0.3 s of CPU time without optimization, or blocks the main thread for a second.
    /// `scripts/test --full` runs it.
    public static var slow: Self { .enabled(if: tier == "full" || tier == "extended", "set RAFTD_TEST_TIER=full") }

    /// For a test that takes many seconds even with optimization. `scripts/test --extended` runs it.
    public static var extended: Self { .enabled(if: tier == "extended", "set RAFTD_TEST_TIER=extended") }
}
