/// A first-in, first-out queue. Both ends take amortized constant time, a removed element is released at once, and
/// nothing is allocated while the queue stays within its largest size.
public struct FIFO<Element> {
    /// The oldest elements, reversed.
    /// - Invariant: empty only if `back` is.
    @usableFromInline var front: [Element] = []
    @usableFromInline var back: [Element] = []

    @inlinable public init() {}

    @inlinable public var count: Int { front.count + back.count }
    @inlinable public var isEmpty: Bool { front.isEmpty }
    @inlinable public var first: Element? { front.last }

    @inlinable
    public mutating func append(_ element: Element) {
        if front.isEmpty { front.append(element) } else { back.append(element) }
    }

    @inlinable
    @discardableResult
    public mutating func removeFirst() -> Element {
        let element: Element = front.removeLast()
        if front.isEmpty, !back.isEmpty {
            swap(&front, &back)
            front.reverse()
        }
        return element
    }

    @inlinable
    public mutating func popFirst() -> Element? { isEmpty ? nil : removeFirst() }

    /// Puts `elements` back before all others, in their order.
    @inlinable
    public mutating func prepend(_ elements: [Element]) { front.append(contentsOf: elements.reversed()) }

    @inlinable
    public mutating func removeAll() -> [Element] {
        var all: [Element] = []
        swap(&all, &front)
        all.reverse()
        if !back.isEmpty { all += back }
        back = []
        return all
    }
}

extension FIFO: Sendable where Element: Sendable {}
