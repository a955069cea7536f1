import Bytes
import CLibSSL

/// Buffers that OpenSSL takes for a socket: reading takes from the bytes that a session is just receiving, writing appends to its output.
///
/// OpenSSL's own buffers in memory keep their largest size for life and copy once more.
enum SessionBuffers {
    /// The functions behind the "socket". Unsafe: never changed or freed.
    nonisolated(unsafe) private static let method: OpaquePointer? = {
        let method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "TLSSession")
        BIO_meth_set_read(method) { bio, bytes, count in
            withSession(of: bio) { session in
                let taken = session.takeInput(UnsafeMutableRawBufferPointer(start: bytes, count: Int(count)))
                if taken == 0 { clibssl_set_retry_read(bio) }
                return taken == 0 ? -1 : Int32(taken)
            }
        }
        BIO_meth_set_write(method) { bio, bytes, count in
            withSession(of: bio) { session in
                session.output.append(contentsOf: UnsafeRawBufferPointer(start: bytes, count: Int(count)))
            }
            return count
        }
        // Of all that OpenSSL asks, only a flush has to succeed.
        BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        return method
    }()

    /// Has a session's `SSL` read from and write to the session.
    static func attach(_ session: TLSSession) throws(TLSError) {
        guard let bio = BIO_new(method) else { throw TLSError(refused: "allocate a TLS session") }
        // The session frees its SSL, and that this, before it goes itself.
        BIO_set_data(bio, Unmanaged.passUnretained(session).toOpaque())
        BIO_set_init(bio, 1)
        SSL_set_bio(session.ssl, bio, bio)
    }
}

/// Calls `body` with the session that OpenSSL is working for.
@inline(__always)
func withSession<Answer>(of bio: OpaquePointer?, _ body: (TLSSession) -> Answer) -> Answer {
    guard let data = BIO_get_data(bio) else { invariantFailure("a BIO without a session") }
    return Unmanaged<TLSSession>.fromOpaque(data)._withUnsafeGuaranteedRef(body)
}
