import Raft
import StateMachine

/// An item that an entry has deleted, shortened or overwritten.
struct Loss {
    let item: ItemName
    /// True if only a value, a state, a TTL or tags were replaced.
    let isOverwrite: Bool
}

extension StateMachine {
    private static let pageLimit: Int = 1000

    /// Applies an entry whose command is known.
    @discardableResult
    mutating func apply(_ entry: LogEntry, _ command: Command?) -> Outcome? {
        // discarded: no entry exceeds this limit
        (try? apply(entry, decoded: command, changingAtMost: .max)) ?? nil
    }

    /// The losses by the last entry, each item once. The history always has all changes of that entry.
    /// - Parameter before: the state before it.
    func losses(since before: StateMachine) -> [Loss] {
        let end: EventPosition = .endOf(revision: lastApplied)
        var losses: [Loss] = []
        var position: EventPosition = .endOf(revision: before.lastApplied)
        while position < end,
            case .page(let changes, let next) = resourceChanges(after: position, limit: Self.pageLimit)
        {
            losses += changes.compactMap(before.loss)
            position = next
        }
        position = .endOf(revision: before.lastApplied)
        while position < end,
            case .page(let events, let next) = events(after: position, limit: Self.pageLimit, maxBytes: .max)
        {
            for event in events where event.kind != .expire && before.get(event.key) != nil {
                losses.append(Loss(item: ItemName(.key, event.key), isOverwrite: event.kind != .delete))
            }
            position = next
        }
        // A truncation precedes the other changes of its write.
        var seen: Set<ItemName> = []
        return losses.filter { seen.insert($0.item).inserted }
    }

    /// - Parameter change: of the next entry.
    private func loss(by change: ResourceChange) -> Loss? {
        let name: [UInt8] = change.resource.name
        guard change.resource.kind == .session else {
            let isDeleted: Bool = change.kind == .removed || change.detail == .contents(size: nil)
            let hadData: Bool =
                change.detail.map(\.isOfContents) == true ? contents.heaps.get(name) != nil : change.kind != .created
            return hadData ? Loss(item: ItemName(.heap, name), isOverwrite: !isDeleted) : nil
        }
        guard sessionView(name) != nil else { return nil }
        return switch change.detail {
        case .truncation, .trim: Loss(item: ItemName(.session, name), isOverwrite: false)
        case nil where change.kind == .removed: Loss(item: ItemName(.session, name), isOverwrite: false)
        case .update: Loss(item: ItemName(.session, name), isOverwrite: true)
        default: nil
        }
    }
}

extension ChangeDetail {
    fileprivate var isOfContents: Bool { if case .contents = self { true } else { false } }
}
