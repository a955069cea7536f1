import API
import Etcd
import ReplicaTypes
import StateMachine

// Compaction and the service Watch. `KeyOperation` serves the other calls of KV.
extension EtcdServer {
    func compact(_ request: CompactionRequest, _ call: EtcdCall) {
        write(.compaction(request), for: call) { [self] result in
            // The next watch or read here must meet it.
            readBarrier(for: call) { call.reply(HeaderResponse(), revision: result.revision) }
        }
    }

    // MARK: Watches

    func watch(_ request: WatchRequest, _ call: EtcdCall) {
        // It waits for the election. If none succeeds, `checkDeadlines` ends the call.
        if call.requiresLeader, !standing.hasLeader { return later(call) { self.watch(request, call) } }
        let stream =
            call.watches ?? openWatches(of: call, to: call)
        countRevisions(for: call) { [self] in
            switch request {
            case .create(let creation): create(creation, on: stream, call)
            case .cancel(let cancellation): hub.cancel(cancellation.watchID, on: stream)
            case .progress: return tellProgress(on: stream, call)
            case .empty: break
            }
            call.handled()
        }
    }

    private func create(_ request: WatchCreateRequest, on stream: WatchStream, _ call: EtcdCall) {
        var request = request
        if request.key.isEmpty { request.key = [0] }
        do throws(EtcdError) {
            try permit(call) { try call.caller.require(request.keys, toWrite: false) }
            hub.create(request, on: stream)
        } catch {
            hub.refuse("rpc error: code = PermissionDenied desc = \(error.message)", on: stream)
        }
    }

    /// The client waits for a revision that it may have from another node, so this one catches up first, if it can.
    private func tellProgress(on stream: WatchStream, _ call: EtcdCall) {
        let tell: () -> Void = { [hub] in
            guard call.isOpen else { return }
            hub.requestProgress(on: stream)
            call.handled()
        }
        guard standing.hasLeader else { return tell() }
        replica.readBarrier { _ in tell() }
    }

    /// Gives a call a stream of watches, which ends with it.
    func openWatches(of call: EtcdCall, to output: any WatchOutput) -> WatchStream {
        let stream: WatchStream = WatchStream(fragmentBytes: maximumMessageBytes, output: output)
        call.watches = stream
        call.onWritable = { [hub] in hub.wake(stream) }
        return stream
    }

    /// Goes on once etcd's revisions are counted: only from then on are changes kept for its watches.
    func countRevisions(for call: EtcdCall, then step: @escaping () throws(EtcdError) -> Void) {
        guard !replica.stateMachine.countsEtcdRevisions else { return call.attempt(step) }
        write(.beginCounting, for: call) { _ in self.readBarrier(for: call, then: step) }
    }
}
