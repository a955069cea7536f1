import Bytes
import CLibSSL

/// SHA-512 (FIPS 180-4).
public enum SHA512 {
    public static func digest(_ bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 64)
        let status = EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha512(), nil)
        invariant(status == 1, "OpenSSL has no SHA-512")
        return digest
    }
}
