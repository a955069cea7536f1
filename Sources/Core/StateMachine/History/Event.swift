/// The position of a change in the history.
public struct EventPosition: Sendable, Equatable, Comparable, CustomStringConvertible {
    /// The index of the log entry that made the change.
    public let revision: UInt64
    /// Counts the changes of one revision, from 0 on.
    public let number: UInt32

    public init(revision: UInt64, number: UInt32) {
        self.revision = revision
        self.number = number
    }

    /// The place of the next change of the same revision.
    var next: EventPosition { EventPosition(revision: revision, number: number + 1) }

    /// The last position before this one, if there is any.
    public var previous: EventPosition {
        number > 0
            ? EventPosition(revision: revision, number: number - 1)
            : revision > 0 ? .endOf(revision: revision - 1) : self
    }

    /// The position after all changes of a revision.
    public static func endOf(revision: UInt64) -> EventPosition { EventPosition(revision: revision, number: .max) }

    /// True if whoever goes on after it misses nothing in a history that is complete from `floor` on. Below it changes of the same revision may be missing;
    /// that does not matter if none of them is wanted.
    public func isComplete(from floor: UInt64) -> Bool {
        revision >= floor || number == .max && revision + 1 >= floor
    }

    public static func < (left: EventPosition, right: EventPosition) -> Bool {
        (left.revision, left.number) < (right.revision, right.number)
    }

    public var description: String { "\(revision).\(number)" }
}

/// A change of a key. Refused operations and deletes of absent keys make no event.
public struct Event: Sendable, Equatable {
    public enum Kind: Sendable, Equatable {
        case put(value: [UInt8])
        case delete
        /// Deleted since its time, or the lease that it belonged to, has ended.
        case expire
    }

    public let position: EventPosition
    public let key: [UInt8]
    public let kind: Kind

    public init(position: EventPosition, key: [UInt8], kind: Kind) {
        self.position = position
        self.key = key
        self.kind = kind
    }

    /// The value that a put wrote; `nil` for a delete.
    public var value: [UInt8]? {
        if case .put(let value) = kind { value } else { nil }
    }
}

/// A page of the history of keys.
public enum EventPage: Sendable, Equatable {
    /// Events in order; go on after `next`. A page without an event may have more behind it, unless `next` is where it began.
    case page(events: [Event], next: EventPosition)
    /// Some of the requested events are no longer kept. The history is complete from this revision on.
    case belowFloor(floor: UInt64)
}

extension Event {
    /// The event's part of the hash of the history.
    var hash: StateHash {
        switch kind {
        case .put(let value):
            .put(.entry(key, value, revision: position.revision), number: position.number)
        case .delete, .expire: .delete(key, at: position)
        }
    }
}

extension StateHash {
    /// The hash of a key with its value.
    static func entry(_ key: [UInt8], _ value: [UInt8], revision: UInt64) -> StateHash {
        var hasher = ElementHasher(.entry)
        hasher.add(revision)
        hasher.add(key)
        hasher.add(value)
        return hasher.finish()
    }

    /// The hash of the change that wrote an entry.
    /// - Parameter entry: the hash of the entry.
    static func put(_ entry: StateHash, number: UInt32) -> StateHash {
        var hasher = ElementHasher(.put)
        hasher.add(entry.high, entry.low)
        hasher.add(UInt64(number))
        return hasher.finish()
    }

    /// The hash of the change that deleted a key.
    static func delete(_ key: [UInt8], at position: EventPosition) -> StateHash {
        var hasher = ElementHasher(.delete)
        hasher.add(position.revision, UInt64(position.number))
        hasher.add(key)
        return hasher.finish()
    }
}
