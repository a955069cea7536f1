import Bytes
import HTTP
import StateMachine

/// A heap without the bytes of its contents.
public struct HeapRecord {
    public internal(set) var name: [UInt8]
    /// `nil` if it has only tags.
    var mediaType: [UInt8]?
    /// Ascending by key.
    var tags: [HeapTag] = []

    public var hasContents: Bool { mediaType != nil }
    var path: String { "/v1/heaps/\(name.percentEncoded)" }

    /// The tags as a JSON object.
    var tagsText: [UInt8] {
        let members: [[UInt8]] = tags.map { $0.key.quoted + ":".utf8 + $0.value.quoted }
        let joined = Array(members.joined(separator: [UInt8(ascii: ",")]))
        return [UInt8(ascii: "{")] + joined + [UInt8(ascii: "}")]
    }

    /// - Parameter size: of the parts that follow the line; `nil` without contents.
    func write(to line: inout [UInt8], size: UInt64?) {
        line += #"{"type":"heap""#.utf8
        line.append(.heap, text: name)
        line.append(.size, number: size)
        line.append(.contentType, text: mediaType)
        line.append(.tags, json: tags.isEmpty ? nil : tagsText[...])
        line += "}\n".utf8
    }
}

extension HeapRecord {
    /// - Parameter fields: a line, or an item of the cluster's list of heaps.
    /// - Parameter typeField: the one with the media type.
    init(_ fields: Fields, typeField: Field) throws {
        guard let name = try fields.text(.heap) else { throw ExportFailure("give the heap's name in `heap`") }
        let type: [UInt8] = try fields.text(typeField) ?? Array(Manifest().mediaType.utf8)
        guard Manifest.isType(type) else {
            throw ExportFailure("`\(typeField.rawValue)` must be a media type, such as \"image/png\"")
        }
        self.init(name: name, mediaType: fields[.size] == nil ? nil : type, tags: try fields.tags())
    }
}

/// A heap of a running cluster.
struct FoundHeap {
    let record: HeapRecord
    /// The headers of its contents; `nil` if it has none.
    let contents: HTTPHeaders?

    /// The requests that find it. A list would need the right to a prefix.
    static func requests(for name: [UInt8]) -> [HTTPClientRequest] {
        let path: String = HeapRecord(name: name).path
        return [HTTPClientRequest(.get, "\(path)/tags"), HTTPClientRequest(.head, path)]
    }

    /// - Parameter responses: to ``requests(for:)``.
    init(_ name: [UInt8], _ responses: [HTTPClientResponse]) throws {
        let tags: [HeapTag] = try responses[0].fields().tags()
        guard responses[1].status == .ok || responses[1].status == .notFound else { throw responses[1].failure }
        contents = responses[1].status == .ok ? responses[1].headers : nil
        let type: String? = contents.map { $0.first("content-type") ?? Manifest().mediaType }
        record = HeapRecord(name: name, mediaType: type.map { Array($0.utf8) }, tags: tags)
    }

    init(_ name: [UInt8], in cluster: any Cluster) throws {
        try self.init(name, try cluster.send(Self.requests(for: name)))
    }
}

/// The heaps that a ``Selection`` covers. It learns them from the steps of the selected logs.
struct HeapSelection {
    /// The fields of a step that can name a heap.
    static let stepFields: [Field] = [.inputHeap, .outputHeap, .outputFS]

    private let selection: Selection
    /// False if a list of the prefix may lack heaps, because the token may not read them.
    var seesWholePrefix: Bool = true
    /// The heaps that steps name, unless a list of the prefix has them. Some may not exist.
    private(set) var named: Set<[UInt8]> = []

    init(_ selection: Selection) { self.selection = selection }

    func includes(_ name: [UInt8]) -> Bool { selection.includes(heap: name) || named.contains(name) }

    mutating func note(_ name: [UInt8]?) {
        guard selection.includesHeaps, let name, !name.isEmpty, !(seesWholePrefix && selection.includes(heap: name))
        else { return }
        named.insert(name)
    }

    /// - Parameter entry: a line, or an entry in a response.
    mutating func note(_ entry: Fields) throws {
        guard entry.isStep else { return }
        for field in Self.stepFields { note(try entry.text(field)) }
    }
}

extension Fields {
    /// Of an entry. In responses, a message has an empty output heap.
    var isStep: Bool { self[.outputHeap]?.count ?? 0 > 2 }

    /// Ascending by key.
    fileprivate func tags() throws -> [HeapTag] {
        let tags: [HeapTag] = try (object(.tags)?.members ?? []).map { member in
            guard let value = member.value.string else { throw ExportFailure("the values of `tags` must be strings") }
            return HeapTag(key: Array(member.key.utf8), value: Array(value.utf8))
        }
        return tags.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }
}
