/// A set of objects with constant-time insertion and removal, whose order does not depend on their addresses.
public struct IdentitySet<Element: AnyObject> {
    /// The size up to which a linear search replaces the table of positions.
    private static var smallCount: Int { 8 }

    /// In the order of insertion, except that the last element takes the position of a removed one.
    public private(set) var elements: [Element] = []
    /// Empty until the set first outgrows `smallCount`.
    private var positions: [ObjectIdentifier: Int] = [:]

    public init() {}

    public var count: Int { elements.count }
    public var isEmpty: Bool { elements.isEmpty }

    public mutating func insert(_ element: Element) {
        guard position(of: element) == nil else { return }
        elements.append(element)
        if !positions.isEmpty {
            positions[ObjectIdentifier(element)] = elements.count - 1
        } else if elements.count > Self.smallCount {
            for (position, element) in elements.enumerated() { positions[ObjectIdentifier(element)] = position }
        }
    }

    /// - Returns: false if it was not in the set.
    @discardableResult
    public mutating func remove(_ element: Element) -> Bool {
        guard let position = position(of: element) else { return false }
        let last = elements.removeLast()
        if last !== element { elements[position] = last }
        if !positions.isEmpty {
            positions[ObjectIdentifier(last)] = position
            positions[ObjectIdentifier(element)] = nil
        }
        return true
    }

    private func position(of element: Element) -> Int? {
        positions.isEmpty ? elements.firstIndex { $0 === element } : positions[ObjectIdentifier(element)]
    }
}
