import Glibc

/// A thread beside the main one. What its body writes may be read after ``join()``.
struct BackgroundThread {
    private final class Body {
        let run: () -> Void

        init(_ run: @escaping () -> Void) { self.run = run }
    }

    private var thread: pthread_t = pthread_t()

    init(_ body: @escaping () -> Void) throws(ToolFailure) {
        let code: Int32 = pthread_create(
            &thread, nil,
            { argument in
                if let argument { Unmanaged<Body>.fromOpaque(argument).takeRetainedValue().run() }
                return nil
            }, Unmanaged.passRetained(Body(body)).toOpaque())
        guard code == 0 else { throw ToolFailure("cannot start a thread: \(String(cString: strerror(code)))") }
    }

    /// Waits for both, also if `foreground` throws.
    static func run(_ body: @escaping () -> Void, beside foreground: () throws -> Void) throws {
        let thread = try BackgroundThread(body)
        defer { thread.join() }
        try foreground()
    }

    /// Waits until the body has returned. Call it once.
    func join() { pthread_join(thread, nil) }
}
