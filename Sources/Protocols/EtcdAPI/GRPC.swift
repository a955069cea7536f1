import Bytes
public import Etcd

/// gRPC over HTTP/2: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
public enum GRPC {
    /// A message follows a flag for compression and its length, four bytes big-endian.
    private static let prefixBytes = 5
    private static let contentType: [UInt8] = Array("application/grpc".utf8)
    private static let packages: [[UInt8]] = ["/etcdserverpb.", "/v3lockpb.", "/v3electionpb.", "/grpc."].map {
        Array($0.utf8)
    }
    private static let compressed: EtcdError = EtcdError(
        .unimplemented, "grpc: compressed messages are not supported: disable compression")

    /// True for `application/grpc`, alone or with a suffix such as `+proto`.
    public static func isContentType(_ value: [UInt8]?) -> Bool {
        guard let value, KeyOrder.key(value, startsWith: contentType) else { return false }
        return value.count == contentType.count || "+;".utf8.contains(value[contentType.count])
    }

    /// True if a request of HTTP/2 is meant as a call of gRPC. Under `/v1` a value may have any content type.
    public static func isCall(path: [UInt8], contentType: [UInt8]?) -> Bool {
        packages.contains { KeyOrder.key(path, startsWith: $0) }
            || isContentType(contentType) && !path.starts(with: "/v1/".utf8)
    }

    /// Inserts the prefix, in place if the message has spare capacity.
    /// - Parameter byteCount: the size of the whole message, if `start` is only its beginning.
    public static func frame(_ start: consuming [UInt8], byteCount: Int? = nil) -> [UInt8] {
        var bytes: [UInt8] = consume start
        let count: Int = if let byteCount { byteCount } else { bytes.count }
        bytes.insert(contentsOf: repeatElement(0, count: prefixBytes), at: 0)
        for place in 1..<prefixBytes { bytes[place] = UInt8(truncatingIfNeeded: count >> (32 - 8 * place)) }
        return bytes
    }

    /// Takes the first message off the bytes that have come; `nil` if it is not whole yet.
    /// - Throws: as soon as its prefix shows that it cannot be taken.
    public static func takeMessage(from bytes: inout ArraySlice<UInt8>, maximumSize: Int) throws(EtcdError)
        -> ArraySlice<UInt8>?
    {
        guard bytes.count >= prefixBytes else { return nil }
        guard bytes.first == 0 else { throw compressed }
        let size = bytes.prefix(prefixBytes).reduce(0) { $0 << 8 | Int($1) }
        guard size <= maximumSize else {
            throw EtcdError(.resourceExhausted, "grpc: received message larger than max (\(size) vs. \(maximumSize))")
        }
        guard bytes.count >= prefixBytes + size else { return nil }
        defer { bytes = bytes.count == prefixBytes + size ? [] : bytes.dropFirst(prefixBytes + size) }
        return bytes.dropFirst(prefixBytes).prefix(size)
    }

    /// The value of `grpc-timeout`, such as `4999m`, rounded up to milliseconds; `nil` if it is malformed.
    public static func milliseconds(timeout: [UInt8]) -> UInt64? {
        guard let unit = timeout.last,
            let amount = UInt32(String(decoding: timeout.dropLast(), as: UTF8.self)).map(UInt64.init)
        else {
            return nil
        }
        return switch Unicode.Scalar(unit) {
        case "H": amount * 3_600_000
        case "M": amount * 60_000
        case "S": amount * 1000
        case "m": amount
        case "u": (amount + 999) / 1000
        case "n": (amount + 999_999) / 1_000_000
        default: nil
        }
    }

    /// The trailers of a failed call.
    public static func status(_ error: EtcdError) -> [(name: String, value: String)] {
        let text = error.message.utf8.prefix(1024).map {
            (0x20...0x7E).contains($0) && $0 != UInt8(ascii: "%") ? String(Unicode.Scalar($0)) : "%" + Hex.encode([$0])
        }
        let fields: [(name: String, value: String)] = [
            ("grpc-status", "\(error.code.rawValue)"), ("grpc-message", text.joined()),
        ]
        return error == compressed ? fields + [("grpc-accept-encoding", "identity")] : fields
    }
}
