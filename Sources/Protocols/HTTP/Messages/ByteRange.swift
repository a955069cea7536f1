/// The bytes that a request asks for with `Range` (RFC 9110, section 14).
public enum ByteRange: Sendable, Equatable {
    /// Also for what a server may ignore: another unit, several ranges, a malformed one.
    case whole
    case part(Range<UInt64>)
    case unsatisfiable

    /// - Parameter size: of the whole, in bytes.
    public init(_ header: String?, of size: UInt64) {
        self = .whole
        guard let header, header.lowercased().hasPrefix("bytes=") else { return }
        let texts = header.dropFirst(6).drop { $0 == " " }.split(separator: "-", omittingEmptySubsequences: false)
        guard texts.count == 2, texts.allSatisfy({ $0.utf8.allSatisfy(ASCII.isDigit) }) else { return }
        let bounds = texts.map { $0.isEmpty ? nil : UInt64($0) ?? .max }
        switch (bounds[0], bounds[1]) {
        case (let first?, let last) where first <= last ?? .max:
            self = first < size ? .part(first..<min(last ?? .max, size - 1) + 1) : .unsatisfiable
        case (nil, 0): self = .unsatisfiable
        case (nil, let count?) where size > 0: self = .part(size - min(count, size)..<size)
        default: break
        }
    }
}
