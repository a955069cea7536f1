import Bytes

/// A reader's position in a session log. Its text sorts in the order of the entries.
struct StreamOffset: Equatable, CustomStringConvertible {
    /// Follows the offset in the id of a closed log's last event.
    static let endSuffix: String = ".end"

    let epoch: UInt64
    /// The index of the next entry to send.
    var next: UInt64
    /// Half of the cluster ID. A restore keeps epochs but loses entries, so only this tells its logs apart.
    let cluster: UInt64

    var utf8: [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(50)
        for number in [epoch, next, cluster] {
            if !text.isEmpty { text.append(UInt8(ascii: "_")) }
            Hex.append(number, digitCount: 16, to: &text)
        }
        return text
    }

    var description: String { String(decoding: utf8, as: UTF8.self) }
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
