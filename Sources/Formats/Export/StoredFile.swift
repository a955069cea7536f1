import Bytes
import HTTP
import StateMachine
import TLS

/// A key of the Python client whose contents are a heap (docs/internals/clients.md#files). Its `_adapters/files.py`
/// defines the names.
public struct StoredFile {
    private static let valueStart: [UInt8] = Array(#"{"stored in a heap: upgrade the raftd client to 0.10":""#.utf8)
    private static let idCount: Int = 32
    /// In Unicode scalars. The end of a longer key is replaced by a digest.
    private static let maximumStemCount: Int = 400
    /// The parts of a name that differ between a heap and its marker, for LangGraph and for ADK.
    private static let layouts: [(heaps: String, markers: String)] = [
        ("langgraph/store/", "langgraph/uploads/"), ("/@artifacts/", "/@uploads/"),
    ]

    public let heap: String
    let record: KeyRecord

    /// `nil` for any other key.
    init?(_ record: KeyRecord) {
        guard record.value.starts(with: Self.valueStart), Key.isText(record.key) else { return nil }
        let id = record.value.dropFirst(Self.valueStart.count).prefix { Hex.value(ofDigit: $0) != nil }
        guard id.count == Self.idCount else { return nil }
        self.record = record
        heap = "\(Self.stem(of: record.key))/@file-\(String(decoding: id, as: UTF8.self))"
    }

    /// False for a key that no client reads as a file. An import can move a file there, and a value can resemble one.
    var isInClientFolder: Bool {
        record.key.starts(with: "langgraph/store/".utf8) || record.key.firstRange(of: "/@artifacts/".utf8) != nil
    }

    /// The key that tells clients to delete the heap unless it is in use; `nil` where no client looks for one.
    var marker: String? {
        for layout in Self.layouts {
            if let range = heap.firstRange(of: layout.heaps) {
                return "\(heap[..<range.lowerBound])\(layout.markers)\(heap[range.upperBound...])"
            }
        }
        return nil
    }

    /// True for the name of a heap that a client has uploaded for a file, whether or not a key still names it.
    static func isUpload(_ heap: [UInt8]) -> Bool {
        heap.dropLast(idCount).reversed().starts(with: "/@file-".utf8.reversed())
            && layouts.contains { heap.firstRange(of: $0.heaps.utf8) != nil }
    }

    var heapPath: String { "/v1/heaps/\(Array(heap.utf8).percentEncoded)" }

    /// Gets 404 if the heap has no contents, and 416 if they are empty.
    var firstByteRequest: HTTPClientRequest {
        HTTPClientRequest(.get, heapPath, headers: [HTTPHeader("Range", "bytes=0-0")])
    }

    /// The key without the suffix `/@VERSION`.
    private static func stem(of key: [UInt8]) -> String {
        let digitCount = key.reversed().prefix { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }.count
        let hasVersion = digitCount > 0 && key.dropLast(digitCount).suffix(2).elementsEqual("/@".utf8)
        let bytes = hasVersion ? key.dropLast(digitCount + 2) : key[...]
        let name = String(decoding: bytes, as: UTF8.self)
        guard name.unicodeScalars.count >= maximumStemCount else { return name }
        let digest = Hex.encode(SHA256.digest(bytes))
        return String(Substring(name.unicodeScalars.prefix(maximumStemCount - digest.count))) + digest
    }
}
