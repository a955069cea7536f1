import Bytes

/// Finds the id and the method of a request that is malformed or too large to be kept, for the error response.
///
/// It reads the text incrementally and stores very little of it. It only recognises strings and brackets, so other JSON errors do not
/// matter.
public struct RPCIDScanner: Sendable {
    /// The size limit of a member: JSON may take six bytes for one, as in `\u0041`.
    private static let maximumCount = 6 * RPCID.maximumCount + 16

    /// The id; `nil` if none was found or it is invalid.
    public private(set) var id: RPCID?
    /// The method; `nil` if it was not found, which may be so if parameters stand before it, but behind the id.
    public private(set) var method: String?
    /// True once the rest of the text does not matter.
    public private(set) var isFinished = false
    private var hasFoundID = false

    private var depth = 0
    /// The quote, and possibly a backslash, with which the next piece continues a string; otherwise empty.
    private var openString: [UInt8] = []
    /// The current member of the outermost object, without blanks and nested values.
    private var member: [UInt8] = []

    public init() {}

    /// Reads the next piece of the text.
    public mutating func read(_ piece: [UInt8]) {
        var repeatedCount = openString.count
        var tokens = JSONTokenizer(exchange(&openString, with: []) + piece)
        while !isFinished, let (token, start) = tokens.nextToken() {
            switch token {
            case .byte("{"), .byte("["):
                depth += 1
                isFinished = hasFoundID
            case .byte("}"), .byte("]"):
                if depth == 1 {
                    finishMember()
                    isFinished = hasFoundID
                }
                depth = max(0, depth - 1)
            case .byte(","): if depth == 1 { finishMember() }
            default:
                if case .cutString(let endsInEscape) = token { openString = Array((endsInEscape ? #""\"# : "\"").utf8) }
                let text = tokens.bytes[start + repeatedCount..<tokens.position]
                if depth == 1 { member += text.prefix(Self.maximumCount - member.count) }
            }
            repeatedCount = 0
        }
    }

    private mutating func finishMember() {
        defer { member.removeAll(keepingCapacity: true) }
        let isID = member.starts(with: #""id":"#.utf8)
        guard isID || member.starts(with: #""method":"#.utf8) else { return }
        // discarded: malformed JSON is neither
        let found = (try? JSONParser.parse(Array("{".utf8) + member + Array("}".utf8)))?.object
        if isID, !hasFoundID {
            id = found?["id"].flatMap(RPCID.init)
            hasFoundID = true
        } else if !isID {
            method = found?["method"]?.string
        }
        isFinished = hasFoundID && method != nil
    }
}
