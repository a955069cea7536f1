import CNGHTTP2

/// The fields of a request, in nghttp2's own buffers. They are not copied, since with HPACK one byte repeats 4 KiB.
final class HTTP2Head {
    /// Names and values alternate. Each has a reference.
    private var buffers: [OpaquePointer] = []

    deinit { removeAll() }

    func append(name: OpaquePointer, value: OpaquePointer) {
        nghttp2_rcbuf_incref(name)
        nghttp2_rcbuf_incref(value)
        buffers.append(name)
        buffers.append(value)
    }

    func removeAll() {
        for buffer in buffers { nghttp2_rcbuf_decref(buffer) }
        buffers.removeAll(keepingCapacity: true)
    }

    func copyFields() -> [(name: [UInt8], value: [UInt8])] {
        stride(from: 0, to: buffers.count, by: 2).map {
            (Array(HTTP2Head.bytes(of: buffers[$0])), Array(HTTP2Head.bytes(of: buffers[$0 + 1])))
        }
    }

    /// Valid while the buffer has a reference.
    static func bytes(of buffer: OpaquePointer) -> UnsafeBufferPointer<UInt8> {
        let vector: nghttp2_vec = nghttp2_rcbuf_get_buf(buffer)
        return UnsafeBufferPointer(start: vector.base, count: vector.len)
    }
}
