import CLibUV
import Glibc

/// An asynchronous byte stream on a file descriptor. All callbacks come from the loop, none after `close`.
protocol ByteStream: AnyObject {
    /// - Parameters:
    ///   - received: called with bytes that are valid during the call, never empty.
    ///   - ended: called once, last, with 0 at the end of the input or libuv's error.
    func startReading(received: @escaping (UnsafeRawBufferPointer) -> Void, ended: @escaping (Int32) -> Void)
    /// Stops reading: nothing is received until it starts again.
    func stopReading()
    /// Writes one piece at a time, and frees it.
    /// - Parameter written: called with 0 or libuv's error.
    func write(_ piece: UnsafeMutableRawBufferPointer, written: @escaping (Int32) -> Void)
    /// Idempotent.
    func close()
}

/// Opens streams on descriptors that the process has inherited.
enum InheritedDescriptor {
    /// Opens a stream on a duplicate of `descriptor`.
    /// - Parameter toRead: true to read, false to write; matters for terminals.
    static func open(_ descriptor: Int32, on loop: EventLoop, toRead: Bool) throws(ReactorError) -> any ByteStream {
        let name = toRead ? "stdin" : "stdout"
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
        guard copy >= 0 else { throw ReactorError(code: errno, operation: "open \(name)") }
        let kind = uv_guess_handle(copy)
        guard [UV_NAMED_PIPE, UV_TCP, UV_TTY].contains(kind) else {
            // epoll does not accept regular files.
            return FileStream(on: loop, adopting: copy)
        }
        do throws(ReactorError) {
            return try WatchedStream(on: loop, adopting: copy, kind: kind, toRead: toRead, name: name)
        } catch {
            Glibc.close(copy)
            throw error
        }
    }
}
