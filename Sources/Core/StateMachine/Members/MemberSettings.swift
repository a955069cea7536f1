import Bytes
public import Raft

/// The flags that a member publishes from disk format 7 on, beside its ``MemberAttributes``.
public struct MemberSettings: Sendable, Equatable {
    public static let maximumURLs: Int = 8

    public let instance: InstanceID
    /// `--max-history-size`, in bytes. The smallest one of the members applies.
    public let maxHistorySize: UInt64
    /// `--advertise-client-urls`
    public let clientURLs: [String]

    public init(instance: InstanceID, maxHistorySize: UInt64, clientURLs: [String] = []) {
        self.instance = instance
        self.maxHistorySize = maxHistorySize
        self.clientURLs = clientURLs
    }

    var byteCount: Int { clientURLs.reduce(32) { $0 + $1.utf8.count } }
}

// The bytes, in a command and as an item of a snapshot:
//
//     instance         2 × u64   high, low
//     maxHistorySize   u64
//     number of URLs   u8        at most 8
//       URL            text      behind its length; at most 512 bytes
extension MemberSettings: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(instance.high)
        writer.append(instance.low)
        writer.append(maxHistorySize)
        writer.append(UInt8(clientURLs.count))
        for url in clientURLs { writer.appendLengthPrefixed(url) }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        instance = try reader.readRandomID()
        maxHistorySize = try reader.readUInt64()
        let count: UInt8 = try reader.readUInt8()
        guard count <= Self.maximumURLs else { throw .malformed("a member has \(count) client URLs") }
        var urls: [String] = []
        for _ in 0..<count { urls.append(try reader.readLengthPrefixedString(maxCount: Member.maximumAddressSize)) }
        clientURLs = urls
    }
}

/// The settings that the current members have published, ascending by instance.
public struct PublishedSettings: Sendable {
    private var all: [MemberSettings] = []
    /// The smallest `maxHistorySize`; `Int.max` until a member has published one.
    public private(set) var historyLimit: Int = .max

    public subscript(instance: InstanceID) -> MemberSettings? { all.first { $0.instance == instance } }

    /// Ignores the settings of a node that has left meanwhile.
    mutating func publish(_ settings: MemberSettings, in configuration: Configuration) {
        guard configuration.isMember(settings.instance) else { return }
        all.removeAll { $0.instance == settings.instance }
        all.insert(settings, at: all.firstIndex { $0.instance > settings.instance } ?? all.count)
        updateLimit()
    }

    mutating func keepMembers(of configuration: Configuration) {
        all.removeAll { configuration.member(of: $0.instance) == nil }
        updateLimit()
    }

    private mutating func updateLimit() {
        historyLimit = all.reduce(.max) { min($0, Int(clamping: $1.maxHistorySize)) }
    }

    var hash: StateHash {
        guard !all.isEmpty else { return .zero }
        var writer: ByteWriter = ByteWriter()
        encode(into: &writer)
        var hasher: ElementHasher = ElementHasher(.memberSettings)
        hasher.add(writer.bytes)
        return hasher.finish()
    }

    func encode(into writer: inout ByteWriter) {
        for settings in all { settings.encode(into: &writer) }
    }

    mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let next: MemberSettings = try MemberSettings(reading: &reader)
        guard all.last.map({ $0.instance < next.instance }) ?? true else {
            throw .malformed("the settings of \(next.instance) are out of order")
        }
        all.append(next)
        updateLimit()
    }
}
