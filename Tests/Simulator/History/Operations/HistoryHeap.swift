/// A client's request about the tags of a heap.
public struct HistoryHeapRequest: Sendable, Equatable {
    public enum Action: Sendable, Equatable {
        /// Replaces all tags by these.
        case replace(HistoryTags)
        /// Sets or removes (`nil`) these tags, and leaves all others.
        case merge([Symbol: Symbol?])
        case clear
        /// - Parameter isStale: whatever the node held, in place of the linearizable tags.
        case tags(isStale: Bool)
    }

    public var heap: Symbol
    public var action: Action

    public init(_ heap: Symbol, _ action: Action) {
        self.heap = heap
        self.action = action
    }

    public var isWrite: Bool {
        if case .tags = action { false } else { true }
    }

    public var isStale: Bool { action == .tags(isStale: true) }

    /// True if `result` is a possible answer.
    func mayHave(_ result: HistoryHeapResult) -> Bool {
        switch (action, result) {
        case (.replace, .changed), (.merge, .changed), (.clear, .cleared), (.tags, .tags): true
        default: false
        }
    }
}

/// The answer to a request about the tags of a heap.
public enum HistoryHeapResult: Sendable, Equatable {
    /// The heap has these now. The revision is `nil` where clients are not told it.
    case changed(HistoryTags, revision: UInt64?)
    case cleared(revision: UInt64, deleted: Bool)
    case tags(HistoryTags)

    var revision: UInt64? {
        switch self {
        case .changed(_, let revision): revision
        case .cleared(let revision, _): revision
        case .tags: nil
        }
    }
}

/// The tags of one heap: values by key.
public typealias HistoryTags = [Symbol: Symbol]
