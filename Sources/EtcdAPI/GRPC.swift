import Bytes
public import Etcd

/// gRPC over HTTP/2: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
public enum GRPC {
    /// A message follows a flag for compression and its length, four bytes big-endian.
    private static let prefixBytes = 5

    public static func frame(_ message: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(reserving: prefixBytes + message.count)
        writer.append(0 as UInt8)
        writer.append(UInt32(message.count).byteSwapped)
        writer.append(bytes: message)
        return writer.bytes
    }

    /// The bytes that precede a message of this size.
    public static func prefix(byteCount: Int) -> [UInt8] {
        var writer: ByteWriter = ByteWriter(reserving: prefixBytes)
        writer.append(0 as UInt8)
        writer.append(UInt32(byteCount).byteSwapped)
        return writer.bytes
    }

    /// Takes the first message off the bytes that have come; `nil` if it is not whole yet.
    /// - Throws: as soon as its prefix shows that it cannot be taken.
    public static func takeMessage(from bytes: inout ArraySlice<UInt8>, maximumSize: Int) throws(EtcdError)
        -> ArraySlice<UInt8>?
    {
        guard bytes.count >= prefixBytes else { return nil }
        guard bytes.first == 0 else {
            throw EtcdError(.unimplemented, "grpc: compressed messages are not taken: switch compression off")
        }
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
        return [("grpc-status", "\(error.code.rawValue)"), ("grpc-message", text.joined())]
    }
}
