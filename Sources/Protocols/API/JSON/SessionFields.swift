public import Bytes
public import StateMachine

/// The members to show of each entry of a session log.
public struct SessionFields: Sendable {
    public enum Field: String, CaseIterable, Sendable {
        case index
        case inputHeap = "input_heap"
        case outputHeap = "output_heap"
        case outputFS = "output_fs"
        case code
        case timestamp
        case meta
        case id
        /// Also `data_text`.
        case data

        fileprivate var isOfStep: Bool {
            switch self {
            case .inputHeap, .outputHeap, .outputFS, .code, .meta: true
            case .index, .timestamp, .id, .data: false
            }
        }
    }

    public static let all = SessionFields(fields: Field.allCases)

    /// In the order of output.
    private let fields: [Field]

    private init(fields: [Field]) { self.fields = fields }

    /// Parses a comma-separated list such as `index,code`.
    /// - Throws: for an unknown field.
    public init(list: [UInt8]) throws(ArgumentFailure) {
        var chosen: [Field] = []
        for part in list.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false) {
            let name = String(decoding: part.filter { $0 != UInt8(ascii: " ") }, as: UTF8.self)
            guard let field = Field(rawValue: name) else {
                let known = Field.allCases.map(\.rawValue).joined(separator: ", ")
                throw ArgumentFailure("fields", "has the unknown field `\(name)`; expected one of \(known)")
            }
            chosen.append(field)
        }
        self.init(fields: Field.allCases.filter { chosen.contains($0) })
    }

    /// True if texts without a small limit are among them.
    public var showsLongTexts: Bool { fields.contains { $0 == .code || $0 == .meta || $0 == .data } }

    /// True if it selects a member that only steps have, and none that only messages have.
    var isOfSteps: Bool {
        fields.contains(where: \.isOfStep) && !fields.contains { $0 == .id || $0 == .data }
    }

    /// Writes the chosen members of an entry.
    public func write(_ logged: LoggedSessionEntry, to json: inout JSONWriter) {
        write(logged, omitsUnused: false, to: &json) { $2.value($0, isText: $1) }
    }

    /// - Parameters:
    ///   - omitsUnused: true to omit the members of steps from a message.
    ///   - payload: writes a value that may be large.
    func write(
        _ logged: LoggedSessionEntry, omitsUnused: Bool, to json: inout JSONWriter,
        payload: (ArraySlice<UInt8>, _ isText: Bool, inout JSONWriter) -> Void
    ) {
        let message = logged.message
        let step = message == nil ? logged.entry : nil
        let omitsStep = omitsUnused && message != nil
        for field in fields where !(omitsStep && field.isOfStep) {
            switch field {
            case .index: json.pair(field.rawValue, logged.index)
            case .inputHeap: json.pair(field.rawValue, optional: step?.inputHeap)
            case .outputHeap: json.pair(field.rawValue, utf8: step?.outputHeap ?? [])
            case .outputFS: json.pair(field.rawValue, optional: step?.outputFS)
            case .code:
                json.key(field.rawValue)
                payload(step?.code ?? [], true, &json)
            case .timestamp:
                json.key(field.rawValue)
                json.value(unixMilliseconds: logged.timestamp)
            case .meta:
                // Most entries have none.
                guard let meta = step?.meta else { continue }
                json.key(field.rawValue)
                payload(meta, false, &json)
            case .id: if let id = message?.id { json.pair(field.rawValue, utf8: id) }
            case .data:
                guard let message else { continue }
                json.key(message.isOpaque ? "data_text" : field.rawValue)
                payload(message.data, message.isOpaque, &json)
            }
        }
    }
}
