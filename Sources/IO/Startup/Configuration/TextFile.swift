public import Bytes
import FoundationEssentials
import Glibc
import HTTP
import Raft
import Storage

/// Reads the files that people write: settings, certificates and requests.
public enum TextFile {
    /// The text in UTF-8. A regular file may also be in UTF-16 with a byte order mark; a pipe may not.
    /// - Parameter maximumSize: in bytes.
    public static func read(_ path: String, maximumSize: Int) throws(SavedText.Failure) -> [UInt8] {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            // Foundation opens only regular files.
            let bytes = Result { () throws(DiskReadFailure) in
                try FileReader.contents(of: path, maximumSize: maximumSize)
            }
            return try SavedText.utf8(bytes.mapError { SavedText.Failure($0.reason) }.get())
        }
        guard status.st_size <= maximumSize else {
            throw SavedText.Failure("it is too large: the limit is \(ByteSize.text(UInt64(maximumSize)))")
        }
        var encoding = String.Encoding.utf8
        let text: String
        do {
            text = try String(contentsOfFile: path, usedEncoding: &encoding)
        } catch {
            guard let cause = (error as? CocoaError)?.underlying as? POSIXError else { throw .notUTF8 }
            throw SavedText.Failure(String(cString: strerror(cause.code.rawValue)))
        }
        return try SavedText.utf8(Array(text.utf8))
    }

    /// Like ``read(_:maximumSize:)``, with the advice for a binary certificate or key.
    public static func readPEM(_ path: String, maximumSize: Int) throws(SavedText.Failure) -> [UInt8] {
        do {
            return try read(path, maximumSize: maximumSize)
        } catch {
            guard error == .notUTF8 else { throw error }
            throw SavedText.Failure("\(error), or convert DER and PKCS #12 to PEM with openssl")
        }
    }
}
