/// The session logs, keys and heaps that an export or import covers.
public struct Selection: Sendable {
    public var prefix: [UInt8] = []
    /// True to select only the name that equals `prefix`.
    public var isExact: Bool = false
    public var includesSessions: Bool = true
    public var includesKeys: Bool = true
    /// The heaps with the prefix, and those that the steps of the selected logs name.
    public var includesHeaps: Bool = true

    /// Selects everything.
    public init() {}

    public func includes(session name: [UInt8]) -> Bool { includesSessions && matches(name) }
    func includes(key: [UInt8]) -> Bool { includesKeys && matches(key) }
    func includes(heap name: [UInt8]) -> Bool { includesHeaps && !isExact && matches(name) }

    private func matches(_ name: [UInt8]) -> Bool { isExact ? name == prefix : name.starts(with: prefix) }
}

/// The number of items that were exported or imported.
public struct Totals: Sendable, Equatable {
    public internal(set) var sessions: UInt64 = 0
    public internal(set) var entries: UInt64 = 0
    public internal(set) var keys: UInt64 = 0
    public internal(set) var heaps: UInt64 = 0

    /// Without the entries.
    public var items: UInt64 { sessions + keys + heaps }
}

/// An error of an export or import: what happened, to what, and what to do.
public struct ExportFailure: Error, CustomStringConvertible {
    /// Without the line.
    let reason: String
    private var line: Int?
    /// True if the token lacks a permission.
    public let isDenial: Bool

    init(_ description: String, isDenial: Bool = false) {
        reason = description
        self.isDenial = isDenial
    }

    public var description: String { line.map { "line \($0): \(reason)" } ?? reason }

    func at(line: Int) -> ExportFailure {
        var failure: ExportFailure = self
        failure.line = line
        return failure
    }
}
