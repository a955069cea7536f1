import CNGHTTP2

/// Header fields to send, in the form that nghttp2 takes. Those that many responses have are made once.
/// Unchecked: nothing changes after `init`.
public final class HTTP2Fields: @unchecked Sendable {
    private let text: UnsafeMutableBufferPointer<UInt8>
    let pairs: [nghttp2_nv]

    public init(_ fields: [HTTP2Field]) {
        let bytes = Array(fields.map { $0.name + $0.value }.joined().utf8)
        text = .allocate(capacity: bytes.count)
        // discarded: all of it is filled
        _ = text.initialize(fromContentsOf: bytes)
        var next = text.baseAddress
        pairs = fields.map { name, value in
            let (start, nameCount, valueCount) = (next, name.utf8.count, value.utf8.count)
            next = start?.advanced(by: nameCount + valueCount)
            return nghttp2_nv(
                name: start, value: start?.advanced(by: nameCount), namelen: nameCount, valuelen: valueCount, flags: 0)
        }
    }

    deinit { text.deallocate() }
}
