import Raft
import StateMachine
import Storage

/// Reads all log segments, each up to its first damaged record.
struct LogInspection {
    private(set) var segments: [SegmentInspection] = []
    /// The highest commit index found in valid records.
    private(set) var commitIndex: LogIndex = 0
    private(set) var damages: [String] = []

    private let image: FileDirectoryImage

    /// Reads the headers of the segments.
    init(_ image: FileDirectoryImage) {
        self.image = image
        do throws(DiskReadFailure) {
            for number in try SegmentInspection.numbers(in: image) { readHeader(number) }
        } catch {
            damages.append("\(error)")
        }
    }

    private mutating func readHeader(_ number: UInt64) {
        do throws(RecoveryFailure) {
            segments.append(try SegmentInspection(reading: number, in: image))
        } catch {
            damages.append("\(error)")
        }
    }

    /// Reads all entries, in each segment up to the first damaged record.
    /// - Parameter visit: called with the entries that no later segment overwrites, and the highest commit index so far.
    mutating func readEntries(_ visit: (_ entries: [LogEntry], _ commitIndex: LogIndex) -> Void) {
        for place in segments.indices {
            let following = segments[(place + 1)...]
            let voidFrom = following.map(\.firstIndex).min() ?? .max
            // The next segment's header says where this one ends.
            let next = following.first.flatMap { $0.number == segments[place].number + 1 ? $0 : nil }
            if next == nil, !following.isEmpty {
                damages.append("\(SegmentInspection.path(of: segments[place].number + 1)): the segment is missing")
            }
            var segment = segments[place]
            read(&segment, upTo: next?.previousEnd, voidFrom: voidFrom, visit)
            segments[place] = segment
            if let damage = segment.damage { damages.append("\(damage)\(next == nil ? tornHint : "")") }
        }
    }

    private var tornHint: String {
        " (at the end of the log this may be a torn write from a crash; recovery truncates it)"
    }

    private mutating func read(
        _ segment: inout SegmentInspection, upTo end: UInt64?, voidFrom: LogIndex,
        _ visit: ([LogEntry], LogIndex) -> Void
    ) {
        var highest = commitIndex
        do throws(DiskReadFailure) {
            try segment.readBatches(in: image, upTo: end) { entries, commitIndex in
                highest = max(highest, commitIndex)
                visit(entries.filter { $0.index < voidFrom }, highest)
            }
        } catch {
            damages.append("\(error)")
        }
        commitIndex = highest
    }
}

/// The state of a data directory: its snapshot, and the committed entries after it.
struct AppliedData {
    private(set) var machine: StateMachine
    /// Entries that are missing before others, which could not be applied for that reason.
    private(set) var damages: [String] = []
    /// Entries that are not known to be committed yet.
    private var pending: [LogEntry] = []

    /// - Parameter machine: the state of the newest snapshot.
    init(_ machine: StateMachine = StateMachine()) {
        self.machine = machine
    }

    mutating func add(_ entries: [LogEntry], commitIndex: LogIndex) {
        if let first = entries.first { pending.removeAll { $0.index >= first.index } }
        pending += entries
        let committed = pending.prefix { $0.index <= commitIndex }
        for entry in committed where damages.isEmpty && entry.index > machine.lastApplied {
            let next = machine.lastApplied + 1
            if entry.index == next {
                machine.apply(entry)
            } else {
                damages.append("entries \(next) to \(entry.index - 1) are missing from all snapshots and segments")
            }
        }
        pending.removeFirst(committed.count)
    }
}
