public import Bytes

/// Small files in the data directory: one JSON object on one line, whose last member `crc32c` is the CRC-32C of the object
/// without it, in eight hexadecimal digits. Only the bytes that `encode` writes are accepted: any change is damage.
public enum ChecksummedDocument {
    private static let checksumKey = "crc32c"

    public static func encode(_ members: [JSONObject.Member]) -> [UInt8] {
        let body = JSONValue.object(JSONObject(members)).encoded
        let checksum = CRC32C.checksum(body)
        let digits = Hex.encode((0..<4).map { UInt8(truncatingIfNeeded: checksum >> (24 - 8 * $0)) })
        let sealed = members + [JSONObject.Member(key: checksumKey, value: .string(digits))]
        return JSONValue.object(JSONObject(sealed)).encoded + [UInt8(ascii: "\n")]
    }

    /// The members before the checksum.
    /// - Throws: the damage in `bytes`, the contents of the file at `path`.
    public static func decode(_ bytes: [UInt8], path: String) throws(CorruptionError) -> JSONObject {
        var object = try parse(bytes, path: path)
        object[checksumKey] = nil
        guard encode(object.members) == bytes else {
            throw CorruptionError(path: path, offset: 0, reason: "the checksum does not match the contents")
        }
        return object
    }

    /// The object in `bytes`, whatever its checksum.
    public static func parse(_ bytes: [UInt8], path: String) throws(CorruptionError) -> JSONObject {
        let value: JSONValue
        do throws(JSONParser.Failure) {
            value = try JSONParser.parse(bytes)
        } catch {
            throw CorruptionError(path: path, offset: UInt64(error.offset), reason: error.reason)
        }
        guard let object = value.object else {
            throw CorruptionError(path: path, offset: 0, reason: "not a JSON object")
        }
        return object
    }
}
