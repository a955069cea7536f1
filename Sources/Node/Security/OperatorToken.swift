import Glibc
import HTTP
import Storage
import TLS

/// The token that this node alone accepts as an administrator's. It is made anew at each start and written into the data directory: whoever
/// can read that can do everything anyway. So there is a way to create the first token, and a way back when all are lost.
struct OperatorToken {
    private let id: UInt64
    /// The SHA-256 of the token.
    private let digest: [UInt8]

    /// Makes a token and writes it into the data directory.
    init(directory: String) throws(DiskFailure) {
        // Boxed: the thread sanitizer crashes on an empty struct that is passed as a generic `inout`.
        var random: any RandomNumberGenerator = SystemRandomNumberGenerator()
        let token = BearerToken(from: &random)
        id = token.id
        digest = SHA256.digest(token.text)
        let path = "\(directory)/\(NodeDirectory.operatorToken)"
        let line = token.text + [UInt8(ascii: "\n")]
        // A file as the last start has left it is overwritten: a full disk may not give its block back.
        var old = stat()
        let isKept =
            lstat(path, &old) == 0 && old.st_mode == S_IFREG | 0o600 && old.st_uid == geteuid() && old.st_nlink == 1
            && old.st_size == line.count
        guard isKept || unlink(path) == 0 || errno == ENOENT else {
            throw DiskFailure(operation: "remove", path: path, code: errno)
        }
        let creation: Int32 = isKept ? 0 : O_CREAT | O_EXCL
        let file = try OpenFile(path, fullPath: path, flags: O_WRONLY | creation | O_NOFOLLOW, mode: 0o600)
        // Not synced: the next start makes another one.
        guard line.withUnsafeBytes({ write(file.descriptor, $0.baseAddress, $0.count) }) == line.count else {
            throw DiskFailure(operation: "write", path: path, code: errno)
        }
    }

    func matches(_ token: BearerToken) -> Bool { token.id == id && SHA256.areEqual(SHA256.digest(token.text), digest) }
}
