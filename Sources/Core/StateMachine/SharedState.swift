public import Bytes

/// A state that its owner changes, and that others on the same thread read in place.
///
/// A copy of ``StateMachine`` retains each of its parts. Swift makes one for every call on a class's property that it
/// does not inline, unless the property is noncopyable: docs/internals/build.md#the-request-path.
public final class SharedState {
    @usableFromInline
    struct Storage: ~Copyable {
        @usableFromInline var state: StateMachine

        /// If it were inlined, the copy would return.
        @usableFromInline @inline(never)
        func lend(to body: (borrowing StateMachine) -> Void) { body(state) }
    }

    @usableFromInline var storage: Storage

    public init(_ state: StateMachine) { storage = Storage(state: state) }

    /// For the owner's changes, and for reads that are inlined.
    @inlinable @inline(__always)
    public var value: StateMachine {
        _read { yield storage.state }
        _modify { yield &storage.state }
    }

    /// - Precondition: the state does not change before `body` returns.
    @inlinable @inline(__always)
    public func read<Result>(_ body: (borrowing StateMachine) -> Result) -> Result {
        var result: Result?
        storage.lend { result = body($0) }
        guard let result else { invariantFailure("the state was not read") }
        return result
    }
}
