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

        fileprivate var bit: UInt16 {
            switch self {
            case .index: 1
            case .inputHeap: 2
            case .outputHeap: 4
            case .outputFS: 8
            case .code: 16
            case .timestamp: 32
            case .meta: 64
            case .id: 128
            case .data: 256
            }
        }
    }

    public static let all: SessionFields = SessionFields(bits: .max)

    private static let names: [(text: [UInt8], bit: UInt16)] = Field.allCases.map { (Array($0.rawValue.utf8), $0.bit) }

    private var bits: UInt16 = 0

    private init(bits: UInt16) { self.bits = bits }

    /// Parses a comma-separated list such as `index,code`.
    /// - Throws: for an unknown field.
    public init(list: [UInt8]) throws(ArgumentFailure) {
        let text = list.span.firstIndex(of: UInt8(ascii: " ")) == nil ? list : list.filter { $0 != UInt8(ascii: " ") }
        let names = Self.names
        var start = 0
        while start <= text.count {
            let end = text.span.firstIndex(of: UInt8(ascii: ","), from: start) ?? text.count
            let name = text.span.extracting(start..<end)
            var bit: UInt16 = 0
            for known in names where known.text.count == name.count && known.text.span.equals(name) { bit = known.bit }
            guard bit != 0 else {
                let known = Field.allCases.map(\.rawValue).joined(separator: ", ")
                let shown = String(decoding: text[start..<end], as: UTF8.self)
                throw ArgumentFailure("fields", "has the unknown field `\(shown)`; expected one of \(known)")
            }
            bits |= bit
            start = end + 1
        }
    }

    /// True if texts without a small limit are among them.
    public var showsLongTexts: Bool { shows(.code) || shows(.meta) || shows(.data) }

    /// True if it selects a member that only steps have, and none that only messages have.
    var isOfSteps: Bool { (showsHeapsOrCode || shows(.meta)) && !shows(.id) && !shows(.data) }

    private var showsHeapsOrCode: Bool { shows(.inputHeap) || shows(.outputHeap) || shows(.outputFS) || shows(.code) }

    @inline(__always)
    private func shows(_ field: Field) -> Bool { bits & field.bit != 0 }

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
        if shows(.index) { json.pair("index", logged.index) }
        guard let message = logged.message else { return write(step: logged, to: &json, payload: payload) }
        if showsHeapsOrCode, !omitsUnused {
            write(step: logged, to: &json, payload: payload)
        } else {
            writeTimestamp(of: logged, to: &json)
        }
        if shows(.id), let id = message.id { json.pair("id", utf8: id) }
        guard shows(.data) else { return }
        json.key(constant: message.isOpaque ? "data_text" : "data")
        payload(message.data, message.isOpaque, &json)
    }

    private func write(
        step logged: LoggedSessionEntry, to json: inout JSONWriter,
        payload: (ArraySlice<UInt8>, _ isText: Bool, inout JSONWriter) -> Void
    ) {
        let step = logged.entry
        if shows(.inputHeap) { json.pair("input_heap", optional: step.inputHeap) }
        if shows(.outputHeap) { json.pair("output_heap", utf8: step.outputHeap) }
        if shows(.outputFS) { json.pair("output_fs", optional: step.outputFS) }
        if shows(.code) {
            json.key(constant: "code")
            payload(step.code, true, &json)
        }
        writeTimestamp(of: logged, to: &json)
        // Most entries have none.
        guard shows(.meta), let meta = step.meta else { return }
        json.key(constant: "meta")
        payload(meta, false, &json)
    }

    private func writeTimestamp(of logged: LoggedSessionEntry, to json: inout JSONWriter) {
        guard shows(.timestamp) else { return }
        json.key(constant: "timestamp")
        json.value(unixMilliseconds: logged.timestamp)
    }
}
