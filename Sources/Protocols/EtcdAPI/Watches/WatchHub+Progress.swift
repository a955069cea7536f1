import API
import StateMachine

// Progress: the revision up to which a watch, or a whole stream, has received all its events.

extension WatchHub {
    func requestProgress(on stream: WatchStream) {
        stream.wantedProgress = keyspace().revision
        wake(stream)
    }

    /// Begins a round of notifications for the watches that have asked for them, unless the last one is unfinished.
    func notifyProgress() {
        for stream in streams.elements where stream.unnotifiedCount == 0 && !stream.notifiedWatches.isEmpty {
            stream.unnotifiedCount = stream.notifiedWatches.count
            wake(stream)
        }
    }

    /// - Returns: the work that it was.
    func sendProgress(on stream: WatchStream, atMost limit: Int) -> Int {
        // Watches may have events of a revision that is routed in part.
        guard routedOfNext == 0 else { return 0 }
        let work: Int = answerRequest(on: stream)
        var count: Int = 0
        // From the end, since the last watch takes the position of one that is removed.
        stream.unnotifiedCount = min(stream.unnotifiedCount, stream.notifiedWatches.count)
        while count < max(limit, 1), stream.unnotifiedCount > 0, stream.isWritable {
            stream.unnotifiedCount -= 1
            count += 1
            let watch: Watch = stream.notifiedWatches.elements[stream.unnotifiedCount]
            if watch.isQuiet, !watch.isDue, watch.next <= routed + 1 { stream.send(to: watch.id, at: routed) }
            watch.isQuiet = true
        }
        return work + count
    }

    /// A watch that starts in the future would be set back by the response, so the request is dropped then.
    private func answerRequest(on stream: WatchStream) -> Int {
        guard let wanted = stream.wantedProgress, routed >= wanted, stream.due.isEmpty, stream.isWritable else {
            return 0
        }
        stream.wantedProgress = nil
        while let watch = stream.futureWatches.elements.last, watch.next <= routed + 1 {
            stream.futureWatches.remove(watch)
        }
        if stream.futureWatches.isEmpty { stream.send(to: WatchHub.noWatch, at: routed) }
        return 1
    }
}
