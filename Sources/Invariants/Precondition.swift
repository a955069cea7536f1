// The standard library drops the message of a failed precondition in release builds. These functions shadow its own
// and keep the message. Package.swift imports this module into every target, so no file can forget it.

/// Aborts the process with `message` unless `condition` holds, in every build configuration.
@_transparent
public func precondition(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String = String(), file: StaticString = #fileID,
    line: UInt = #line
) {
    if _slowPath(!condition()) { abort(message(), file, line) }
}

/// Aborts the process with `message`, in every build configuration.
@_transparent
public func preconditionFailure(
    _ message: @autoclosure () -> String = String(), file: StaticString = #fileID, line: UInt = #line
) -> Never {
    abort(message(), file, line)
}

@usableFromInline @inline(never)
func abort(_ message: String, _ file: StaticString, _ line: UInt) -> Never {
    fatalError("broken invariant: \(message)", file: file, line: line)
}
