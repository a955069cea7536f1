import Bytes
import Etcd

extension ByteReader {
    /// Reads a message in protobuf behind its length.
    mutating func readMessage<Decoded: Message>() throws(Failure) -> Decoded {
        let bytes = try readLengthPrefixedSlice(maxCount: remaining)
        do {
            return try Encoding.protobuf.decode(bytes)
        } catch {
            throw .malformed("a message of etcd's API cannot be read: \(error.description.suffix(200))")
        }
    }
}
