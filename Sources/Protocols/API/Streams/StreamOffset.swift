import Bytes

/// A reader's position in a session log. Its text sorts in the order of the entries.
struct StreamOffset: Equatable, CustomStringConvertible {
    /// Follows the offset in the id of a closed log's last event.
    static let endSuffix: String = ".end"
    /// The size of its text.
    static let byteCount: Int = 50

    let epoch: UInt64
    /// The index of the next entry to send.
    var next: UInt64
    /// Half of the cluster ID. A restore keeps epochs but loses entries, so only this tells its logs apart.
    let cluster: UInt64

    func write(to output: inout ByteOutput) {
        output.appendHex(epoch)
        output.append("_")
        output.appendHex(next)
        output.append("_")
        output.appendHex(cluster)
    }

    var description: String {
        var text: [UInt8] = []
        text.append(atMost: Self.byteCount, write)
        return String(decoding: text, as: UTF8.self)
    }
}

extension StreamOffset {
    init?(_ text: String) {
        let parts = text.dropLast(text.hasSuffix(Self.endSuffix) ? Self.endSuffix.count : 0)
            .split(separator: "_", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { $0.utf8.count == 16 ? UInt64($0, radix: 16) : nil }
        guard parts.count == 3, numbers.count == 3 else { return nil }
        self.init(epoch: numbers[0], next: numbers[1], cluster: numbers[2])
    }
}
