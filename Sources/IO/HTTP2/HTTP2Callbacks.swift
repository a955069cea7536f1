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
        nghttp2_session_callbacks_set_on_header_callback2(callbacks) { _, frame, name, value, _, owner in
            guard let name, let value else { return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue }
            return withOwner(owner, frame) { $0.take(name: name, value: value, of: $1) }
        }
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) { _, _, id, data, count, owner in
            withOwner(owner, data) { $0.take(UnsafeBufferPointer(start: $1, count: count), of: id) }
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

    func stream(_ id: Int32) -> HTTP2Stream? {
        nghttp2_session_get_stream_user_data(session, id).map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    private func begin(_ frame: Frame) -> Int32 {
        guard frame.pointee.isRequest else {
            headerBytes = stream(frame.pointee.hd.stream_id)?.headerBytes ?? 0
            return 0
        }
        let stream = HTTP2Stream(id: frame.pointee.hd.stream_id)
        stream.place = streams.count
        streams.append(stream)
        incompleteHead = stream.id
        headerBytes = 0
        isPost = false
        head.removeAll()
        keptFields.beginHead()
        // Streams take turns only if they are incremental. The client's priorities are ignored.
        var priority: nghttp2_extpri = nghttp2_extpri(urgency: UInt32(NGHTTP2_EXTPRI_DEFAULT_URGENCY), inc: 1)
        let status: Int32 = nghttp2_session_change_extpri_stream_priority(session, stream.id, &priority, 1)
        guard status == 0 else { return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue }
        return nghttp2_session_set_stream_user_data(session, stream.id, Unmanaged.passUnretained(stream).toOpaque())
    }

    private func take(name nameBuffer: OpaquePointer, value valueBuffer: OpaquePointer, of frame: Frame) -> Int32 {
        let name: UnsafeBufferPointer<UInt8> = HTTP2Head.bytes(of: nameBuffer)
        let value: UnsafeBufferPointer<UInt8> = HTTP2Head.bytes(of: valueBuffer)
        headerBytes += name.count + value.count + 32
        // This resets the stream.
        guard headerBytes <= Self.maximumHeaderBytes else {
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
        }
        guard frame.pointee.isRequest else {
            if name.equals("content-digest") || name.equals("repr-digest") {
                stream(frame.pointee.hd.stream_id)?.hasDigestTrailer = true
            }
            return 0
        }
        head.append(name: nameBuffer, value: valueBuffer)
        if name.equals(":method") {
            isPost = value.equals("POST")
        } else {
            keptFields.add(name: name, value: value)
        }
        return 0
    }

    private func take(_ data: UnsafeBufferPointer<UInt8>, of id: Int32) -> Int32 {
        let stream: HTTP2Stream? = stream(id)
        if let stream { events.append(.data(stream, stream.isClaimed ? input.slice(data) : Array(data)[...])) }
        // The connection's window always opens, so that a stream which is not read does not block the others.
        return stream?.isClaimed == false
            ? nghttp2_session_consume_connection(session, data.count) : nghttp2_session_consume(session, id, data.count)
    }

    private func received(_ frame: Frame) -> Int32 {
        guard let stream = stream(frame.pointee.hd.stream_id) else { return 0 }
        if frame.pointee.hd.type == NGHTTP2_HEADERS.rawValue { stream.headerBytes = headerBytes }
        if frame.pointee.isRequest {
            incompleteHead = nil
            stream.isPost = isPost
            stream.fields = keptFields.endHead()
            stream.hasBody = !frame.pointee.endsStream
            stream.isClaimed = claims(stream)
            if !stream.isClaimed {
                stream.head = head
                head = HTTP2Head()
            }
            events.append(.request(stream))
        }
        if frame.pointee.endsStream { events.append(.end(stream)) }
        if frame.pointee.hd.type == NGHTTP2_RST_STREAM.rawValue, !stream.hasResponded, !stream.isAnswered {
            resetCredit -= 1
            if resetCredit == 0 { goAway() }
        }
        return 0
    }

    private func sent(_ frame: Frame) -> Int32 {
        let id = frame.pointee.hd.stream_id
        if frame.pointee.endsStream, nghttp2_session_get_stream_remote_close(session, id) == 0, let stream = stream(id)
        {
            // No reset yet: the client's END_STREAM may be on its way, and nghttp2 1.67 and later take frames on
            // closed streams for an attack.
            stream.isAnswered = true
            if !stream.isResetByOwner {
                if isGoingAway { reset(stream) } else { halfClosed.recent.append(id) }
            }
            events.append(.drained(stream))
            return 0
        }
        guard frame.pointee.hd.type == NGHTTP2_RST_STREAM.rawValue,
            frame.pointee.rst_stream.error_code != NGHTTP2_NO_ERROR.rawValue
        else { return 0 }
        resetCredit -= 1
        return resetCredit > 0 ? 0 : nghttp2_session_terminate_session(session, NGHTTP2_ENHANCE_YOUR_CALM.rawValue)
    }

    private func closed(_ id: Int32) -> Int32 {
        guard let stream = stream(id) else { return 0 }
        let last: HTTP2Stream = streams.removeLast()
        if last !== stream {
            last.place = stream.place
            streams[last.place] = last
        }
        pendingBytes -= stream.pendingBytes
        if stream.isComplete { finishingStreams -= 1 }
        if incompleteHead == id { incompleteHead = nil }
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
        if stream.isComplete {
            flags |= NGHTTP2_DATA_FLAG_EOF.rawValue
            return Int32(count)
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
    // No retain: nghttp2 calls back only from within a method of the connection.
    return Unmanaged.fromOpaque(owner)._withUnsafeGuaranteedRef { body($0, argument) }
}

extension UnsafeBufferPointer<UInt8> {
    fileprivate func equals(_ text: StaticString) -> Bool {
        count == text.utf8CodeUnitCount && text.withUTF8Buffer { elementsEqual($0) }
    }
}

extension nghttp2_frame {
    fileprivate var isRequest: Bool { hd.type == NGHTTP2_HEADERS.rawValue && headers.cat == NGHTTP2_HCAT_REQUEST }

    fileprivate var endsStream: Bool {
        (hd.type == NGHTTP2_HEADERS.rawValue || hd.type == NGHTTP2_DATA.rawValue)
            && UInt32(hd.flags) & NGHTTP2_FLAG_END_STREAM.rawValue != 0
    }
}
