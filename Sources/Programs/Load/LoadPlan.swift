/// The parameters of the load.
public struct LoadPlan {
    public let connections: Int
    /// Operations per second; 0 for as many as the connections allow.
    public let rate: Int
    /// The share of reads among the requests, spread evenly.
    public let readPercent: Int
    public let count: Int
    public let durationSeconds: Int
    /// The number of keys or session logs.
    public let items: Int
    public let valueSize: Int
    /// The start of this run's idempotency keys; `nil` unless failed requests are retried.
    public var idempotencyPrefix: String?

    public static let prefix = "bench/"
    /// A run of a given count ends after this long without a successful request.
    public static let outageSeconds: Int = 30

    public init(
        connections: Int, rate: Int, readPercent: Int, count: Int, durationSeconds: Int, items: Int, valueSize: Int
    ) {
        (self.connections, self.rate, self.readPercent) = (connections, rate, readPercent)
        (self.count, self.durationSeconds, self.items, self.valueSize) = (count, durationSeconds, items, valueSize)
    }

    public static func key(_ number: Int) -> String {
        let digits = String(number)
        return prefix + String(repeating: "0", count: max(0, 8 - digits.count)) + digits
    }

    /// The inverse of ``key(_:)``; `nil` for any other key.
    public static func number(ofKey text: String) -> Int? {
        Int(text.dropFirst(prefix.count)).flatMap { $0 >= 0 && key($0) == text ? $0 : nil }
    }

    /// The number of the write that has this value; `nil` if no load has written it.
    public static func sequence(ofValue text: String) -> Int? {
        guard text.utf8.count >= 24, text.utf8.dropFirst(20).allSatisfy({ $0 == UInt8(ascii: ".") }) else { return nil }
        return Int(text.prefix(20))
    }

    /// True if the request of this number is a read.
    func isRead(_ sequence: Int) -> Bool {
        sequence * readPercent / 100 != (sequence + 1) * readPercent / 100
    }

    /// The value of a write: its number, then padding. The check reads the number back.
    func value(_ sequence: Int) -> [UInt8] {
        let digits = Array(String(sequence).utf8)
        let padded = [UInt8](repeating: UInt8(ascii: "0"), count: 20 - digits.count) + digits
        return padded + [UInt8](repeating: UInt8(ascii: "."), count: valueSize - 20)
    }
}
