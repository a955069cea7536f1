import CNGHTTP2

// What nghttp2 calls while it reads and writes frames. These only keep books and collect events, so that the owner never runs within it.
extension HTTP2Connection {
    /// Unsafe: never changed or freed.
    nonisolated(unsafe) static let callbacks: OpaquePointer? = {
        var callbacks: OpaquePointer?
        allocated(nghttp2_session_callbacks_new(&callbacks))
        nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks) { _, frame, owner in
            withOwner(owner, frame) { $0.begin($1) }
        }
        nghttp2_session_callbacks_set_on_header_callback(callbacks) {
            _, frame, name, nameCount, value, valueCount, _, owner in
            withOwner(owner, frame) {
                $0.take(
                    UnsafeBufferPointer(start: name, count: nameCount),
                    UnsafeBufferPointer(start: value, count: valueCount), of: $1)
            }
        }
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) { _, _, id, data, count, owner in
            withOwner(owner, data) { connection, data in
                if let stream = connection.stream(id) {
                    connection.events.append(.data(stream, Array(UnsafeBufferPointer(start: data, count: count))))
                }
                return 0
            }
        }
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, frame, owner in
            withOwner(owner, frame) { $0.received($1) }
        }
        nghttp2_session_callbacks_set_on_frame_send_callback(callbacks) { _, frame, owner in
            withOwner(owner, frame) { $0.sent($1) }
        }
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { _, id, _, owner in
            withOwner(owner, id) { $0.closed($1) }
        }
        return callbacks
    }()

    static var provider: nghttp2_data_provider {
        nghttp2_data_provider(source: nghttp2_data_source()) { _, id, buffer, count, flags, _, owner in
            Int(
                withOwner(owner, flags) {
                    $0.fill(UnsafeMutableBufferPointer(start: buffer, count: count), of: id, flags: &$1.pointee)
                })
        }
    }

    private typealias Frame = UnsafePointer<nghttp2_frame>

    private func stream(_ id: Int32) -> HTTP2Stream? {
        nghttp2_session_get_stream_user_data(session, id).map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    private func begin(_ frame: Frame) -> Int32 {
        guard frame.pointee.isRequest else { return 0 }
        let stream = HTTP2Stream(id: frame.pointee.hd.stream_id, fieldCount: keptFields.count)
        streams[stream.id] = stream
        return nghttp2_session_set_stream_user_data(session, stream.id, Unmanaged.passUnretained(stream).toOpaque())
    }

    private func take(_ name: UnsafeBufferPointer<UInt8>, _ value: UnsafeBufferPointer<UInt8>, of frame: Frame) -> Int32
    {
        guard let stream = stream(frame.pointee.hd.stream_id) else { return 0 }
        stream.headerBytes += name.count + value.count + 32
        // This resets the stream.
        guard stream.headerBytes <= Self.maximumHeaderBytes else {
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        if frame.pointee.isRequest,
            let place = keptFields.firstIndex(where: { $0.count == name.count && $0.elementsEqual(name) })
        {
            stream.fields[place] = Array(value.prefix(Self.maximumFieldBytes))
        }
        return 0
    }

    private func received(_ frame: Frame) -> Int32 {
        guard let stream = stream(frame.pointee.hd.stream_id) else { return 0 }
        if frame.pointee.isRequest { events.append(.request(stream)) }
        if frame.pointee.endsStream { events.append(.end(stream)) }
        if frame.pointee.hd.type == NGHTTP2_RST_STREAM.rawValue, !stream.hasResponded {
            resetCredit -= 1
            if resetCredit == 0 { goAway() }
        }
        return 0
    }

    private func sent(_ frame: Frame) -> Int32 {
        let id = frame.pointee.hd.stream_id
        if frame.pointee.endsStream, nghttp2_session_get_stream_remote_close(session, id) == 0 {
            // The rest of the request is not needed (RFC 9113, section 8.1).
            return nghttp2_submit_rst_stream(session, 0, id, NGHTTP2_NO_ERROR.rawValue)
        }
        guard frame.pointee.hd.type == NGHTTP2_RST_STREAM.rawValue,
            frame.pointee.rst_stream.error_code != NGHTTP2_NO_ERROR.rawValue
        else { return 0 }
        resetCredit -= 1
        return resetCredit > 0 ? 0 : nghttp2_session_terminate_session(session, NGHTTP2_ENHANCE_YOUR_CALM.rawValue)
    }

    private func closed(_ id: Int32) -> Int32 {
        guard let stream = streams.removeValue(forKey: id) else { return 0 }
        pendingBytes -= stream.pendingBytes
        if stream.trailers != nil { finishingStreams -= 1 }
        stream.close()
        events.append(.closed(stream))
        return 0
    }

    /// Gives the payload of the next DATA frame.
    /// - Returns: its size, or that there is none for now.
    private func fill(_ buffer: UnsafeMutableBufferPointer<UInt8>, of id: Int32, flags: inout UInt32) -> Int32 {
        guard let stream = stream(id) else { return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue }
        let count: Int = stream.take(into: buffer)
        pendingBytes -= count
        guard stream.pendingBytes == 0 else { return Int32(count) }
        if let trailers = stream.trailers {
            // The trailers end the stream, not this frame.
            flags |= NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue
            let status = nghttp2_submit_trailer(session, id, trailers.pairs, trailers.pairs.count)
            return status == 0 ? Int32(count) : NGHTTP2_ERR_CALLBACK_FAILURE.rawValue
        }
        stream.isDeferred = count == 0
        if count > 0 { events.append(.drained(stream)) }
        return count == 0 ? NGHTTP2_ERR_DEFERRED.rawValue : Int32(count)
    }
}

/// Runs a callback on the connection that owns the session.
private func withOwner<Argument>(
    _ owner: UnsafeMutableRawPointer?, _ argument: Argument?, _ body: (HTTP2Connection, Argument) -> Int32
) -> Int32 {
    guard let owner, let argument else { return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue }
    return body(Unmanaged.fromOpaque(owner).takeUnretainedValue(), argument)
}

extension nghttp2_frame {
    fileprivate var isRequest: Bool { hd.type == NGHTTP2_HEADERS.rawValue && headers.cat == NGHTTP2_HCAT_REQUEST }

    fileprivate var endsStream: Bool {
        (hd.type == NGHTTP2_HEADERS.rawValue || hd.type == NGHTTP2_DATA.rawValue)
            && UInt32(hd.flags) & NGHTTP2_FLAG_END_STREAM.rawValue != 0
    }
}
