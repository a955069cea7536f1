import API
import Bytes
import DataFiles
import HTTP
import ReplicaTypes
import StateMachine

/// The tools for the contents of heaps, as far as they fit into a message.
enum ContentsTools {
    /// The bytes that are read without a `length`: they fit into the context of a model.
    static let usualLength: UInt64 = 32 << 10
    /// The most bytes of one call.
    static let maximumLength: UInt64 = 1 << 20

    static func write(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let heap = try call.arguments.requiredName("heap")
        let (argument, bytes) = try contents(call)
        let limit = min(call.maxValueSize, Int(maximumLength))
        guard bytes.count <= limit else {
            throw ArgumentFailure(
                argument, "is too long: the limit is \(limit) bytes; for more, use HTTP: PUT \(path(of: heap))")
        }
        let type =
            try call.arguments.text("mime_type") ?? (argument == "text" ? Array("text/plain; charset=utf-8".utf8) : [])
        guard Manifest.isType(type) else {
            throw ArgumentFailure("mime_type", "must be a media type, such as image/png")
        }
        let operation = Operation.contents(.put(heap: heap, Manifest(type: type), try call.condition()))
        return try call.write(operation, on: heap, contents: bytes) { answer, result in
            switch answer {
            case .outcome(.contents(.written(let revision, _, let size, let digest))):
                return result.done { json in
                    json.pair("revision", revision)
                    json.pair("size", size)
                    json.pair("digest", optional: digest?.description)
                }
            case .outcome(.contents(.conditionFailed(let current))):
                let state = current.map { "the contents are at revision \($0)" } ?? "the heap has no contents"
                return result.failed("Nothing was done: \(state). Read it again before you retry.")
            default: return result.failure(answer)
            }
        }
    }

    private static func contents(_ call: ToolCall) throws(ArgumentFailure) -> (argument: String, bytes: [UInt8]) {
        switch (try call.arguments.text("text"), try call.arguments.text("base64")) {
        case (let text?, nil): return ("text", text)
        case (nil, let encoded?):
            // Many encoders break their lines.
            guard let bytes = Base64.decode(encoded.filter { $0 > UInt8(ascii: " ") }[...]) else {
                throw ArgumentFailure("base64", "must be Base64 with padding")
            }
            return ("base64", bytes)
        default: throw ArgumentFailure("text", "or `base64` must be given, but not both")
        }
    }

    static func read(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let heap = try call.arguments.requiredName("heap")
        let offset = min(try call.arguments.index("offset") ?? 0, .max - maximumLength)
        let length = try call.arguments.index("length") ?? usualLength
        guard (1...maximumLength).contains(length) else {
            throw ArgumentFailure("length", "must be 1 to \(maximumLength) bytes")
        }
        return call.read(.excerpt(ExcerptQuery(heap: heap, range: offset..<offset + length))) { answer, result in
            guard case .excerpt(let bytes, let found) = answer else { return result.failure(answer) }
            guard let stored = found.contents else {
                return result.failed("The heap has no contents. Use write_heap to store them.")
            }
            let text = text(in: bytes, isCut: offset + length < stored.manifest.size)
            let end = offset + UInt64((text ?? bytes).count)
            return result.done { json in
                if let text { json.pair("text", utf8: text) } else { json.pair("base64", Base64.encode(bytes)) }
                json.pairs(of: stored)
                if end < stored.manifest.size { json.pair("next_offset", end) }
            }
        }
    }

    /// The bytes if they are UTF-8, without a last character that the cut has broken.
    /// Control characters make them binary: JSON needs six bytes for each.
    private static func text(in bytes: [UInt8], isCut: Bool) -> [UInt8]? {
        guard bytes.allSatisfy({ $0 >= UInt8(ascii: " ") || "\t\n\r".utf8.contains($0) }) else { return nil }
        return (0...(isCut && bytes.count > 3 ? 3 : 0)).lazy.map { Array(bytes.dropLast($0)) }.first {
            UTF8Text.isValid($0)
        }
    }

    static func path(of heap: [UInt8]) -> String { "/v1/heaps/\(RequestTarget.percentEncoded(heap))" }
}
