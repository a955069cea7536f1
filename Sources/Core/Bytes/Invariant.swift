// The sources use these functions instead of `precondition`, which drops its message in a release build.

/// Aborts the process with `message` unless `condition` holds, in every build configuration.
@_transparent
public func invariant(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String = String(), file: StaticString = #fileID,
    line: UInt = #line
) {
    if _slowPath(!condition()) { abort(message, file, line) }
}

/// Aborts the process with `message`, in every build configuration.
@_transparent
public func invariantFailure(
    _ message: @autoclosure () -> String = String(), file: StaticString = #fileID, line: UInt = #line
) -> Never {
    abort(message, file, line)
}

/// The closure and the attribute hide the message's side effects from the optimizer. Otherwise each caller of a
/// function with an invariant would retain all that it has loaded before the call.
@usableFromInline @inline(never) @_semantics("programtermination_point")
func abort(_ message: () -> String, _ file: StaticString, _ line: UInt) -> Never {
    fatalError("broken invariant: \(message())", file: file, line: line)
}
