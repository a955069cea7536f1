import Bytes
import CLibUV

/// The memory of one libuv handle, with a reference to its owner.
///
/// libuv uses the memory of a handle until its close callback has run. So the handle is allocated on the heap, and keeps its owner alive
/// from ``retain(_:)`` until then. No callback can find its owner gone.
///
/// - Invariant: an open handle is closed exactly once; ``EventLoop/openHandles`` counts handles until their close callback.
struct Handle<Raw> {
    /// Valid until the close callback returns.
    let pointer: UnsafeMutablePointer<Raw>

    /// Allocates a handle and initialises it with libuv. ``retain(_:)`` must follow.
    /// - Throws: the error of `initialise`.
    init(
        on loop: EventLoop,
        for operation: @autoclosure () -> String,
        _ initialise: (UnsafeMutablePointer<uv_loop_t>, UnsafeMutablePointer<Raw>) -> Int32
    ) throws(ReactorError) {
        let pointer = UnsafeMutablePointer<Raw>.allocate(capacity: 1)
        let status = initialise(loop.pointer, pointer)
        guard status == 0 else {
            pointer.deallocate()
            throw ReactorError(status: status, operation: operation())
        }
        self.pointer = pointer
        loop.openHandles += 1
    }

    /// Keeps `owner` alive until the handle is closed, and passes it to the handle's callbacks.
    func retain(_ owner: AnyObject) {
        clibuv_set_data(pointer, Unmanaged.passRetained(owner).toOpaque())
    }

    /// Closes the handle. Its other callbacks no longer run, but pending requests end with `ECANCELED`.
    /// - Parameter closed: the close callback, which must end with ``releaseHandle(_:)``.
    func close(_ closed: uv_close_cb = releaseHandle) {
        let handle = clibuv_handle(pointer)
        eventLoop(of: handle).closingHandles += 1
        uv_close(handle, closed)
    }
}

/// Calls `body` with the owner of a handle. Only for the handle's callbacks.
@inline(__always)
func withOwner<Owner: AnyObject>(of handle: UnsafeMutableRawPointer?, _ body: (Owner) -> Void) {
    guard let data = clibuv_data(handle) else { invariantFailure("a libuv handle without an owner") }
    // The handle keeps the owner alive until the close callback, so no further retain is needed.
    Unmanaged<Owner>.fromOpaque(data)._withUnsafeGuaranteedRef(body)
}

/// Gives a stream that is about to read the loop's buffer (`uv_alloc_cb`).
func lendReadBuffer(
    of handle: UnsafeMutablePointer<uv_handle_t>?, _: Int, _ buffer: UnsafeMutablePointer<uv_buf_t>?
) {
    let shared = eventLoop(of: handle).readBuffer
    buffer?.pointee = uv_buf_t(base: shared.baseAddress?.assumingMemoryBound(to: CChar.self), len: shared.count)
}

/// The last step of closing: releases the owner and frees the memory.
func releaseHandle(_ handle: UnsafeMutablePointer<uv_handle_t>?) {
    guard let handle, let data = handle.pointee.data else { invariantFailure("a libuv handle without an owner") }
    let loop = eventLoop(of: handle)
    loop.openHandles -= 1
    loop.closingHandles -= 1
    UnsafeMutableRawPointer(handle).deallocate()
    Unmanaged<AnyObject>.fromOpaque(data).release()
}

/// The loop of a handle. It outlives the handle, whose owner refers to it.
private func eventLoop(of handle: UnsafeMutablePointer<uv_handle_t>?) -> EventLoop {
    guard let data = handle?.pointee.loop?.pointee.data else { invariantFailure("a libuv handle without a loop") }
    return Unmanaged<EventLoop>.fromOpaque(data).takeUnretainedValue()
}
