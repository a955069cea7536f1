import Bytes
import HeapModule
public import Raft

/// The position of an event in the queue. Events are large, so they stay in their slots while the heap moves these.
private struct Entry: Comparable {
    let time: Instant
    let sequence: UInt64
    let slot: Int

    static func < (left: Entry, right: Entry) -> Bool {
        (left.time.nanoseconds, left.sequence) < (right.time.nanoseconds, right.sequence)
    }
}

/// Future events, ordered by time, and then by the order in which they were added.
public struct EventQueue<Event> {
    private var heap = Heap<Entry>()
    private var events: [Event?] = []
    private var freeSlots: [Int] = []
    private var nextSequence: UInt64 = 0

    public init() {}

    public var nextTime: Instant? { heap.min?.time }

    /// - Complexity: O(log n)
    public mutating func add(_ event: Event, at time: Instant) {
        heap.insert(Entry(time: time, sequence: nextSequence, slot: store(event)))
        nextSequence += 1
    }

    /// The earliest event.
    /// - Complexity: O(log n)
    public mutating func removeFirst() -> (time: Instant, event: Event)? {
        guard let first = heap.popMin() else { return nil }
        return (first.time, take(first.slot))
    }

    private mutating func store(_ event: Event) -> Int {
        guard let slot = freeSlots.popLast() else {
            events.append(event)
            return events.count - 1
        }
        events[slot] = event
        return slot
    }

    private mutating func take(_ slot: Int) -> Event {
        guard let event = events[slot] else { invariantFailure("slot \(slot) holds no event") }
        events[slot] = nil
        freeSlots.append(slot)
        return event
    }
}
