import StateMachine

/// The results of work that the store does for another component, which collects them in its own turn.
struct Tickets {
    typealias Ticket = UInt64

    /// `nil` while the work runs. Never iterated.
    private var results: [Ticket: ArchiveJob.Result?] = [:]
    /// True if a result has arrived, or an upload of packs has advanced, since the collector reset this.
    var hasNews: Bool = false

    mutating func open(_ ticket: Ticket) { results[ticket] = .some(nil) }

    /// Drops the result if the ticket was cancelled.
    mutating func finish(_ ticket: Ticket, with result: ArchiveJob.Result) {
        guard results[ticket] != nil else { return }
        results[ticket] = result
        hasNews = true
    }

    mutating func take(_ ticket: Ticket) -> ArchiveJob.Result? {
        guard let result = results[ticket] ?? nil else { return nil }
        cancel(ticket)
        return result
    }

    mutating func cancel(_ ticket: Ticket) { results.removeValue(forKey: ticket) }
}

extension ChunkStore {
    func submit(_ job: ArchiveJob) -> Tickets.Ticket {
        let ticket: Tickets.Ticket = takeNumber()
        tickets.open(ticket)
        startJob(.archive(job), for: .ticket(ticket))
        return ticket
    }

    /// The result omits the blocks that no reachable member has.
    func submitRead(of blocks: [ArchivedBlock]) -> Tickets.Ticket {
        let ticket: Tickets.Ticket = takeNumber()
        tickets.open(ticket)
        loadBlocks(blocks, for: .ticket(ticket))
        return ticket
    }
}
