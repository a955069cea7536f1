import Diagnostics
import Glibc
import Logging
import Raft
import Reactor
import Replica
import ReplicaTypes
import Startup
import StateMachine
import Storage

/// Performs the effects of the replica.
extension ReplicaDriver {
    func perform(_ effect: Effect) {
        switch effect {
        case .disk(let job):
            guard let reserve = job.snapshotReserve else { return perform(job) }
            disk.check(reserve) { [weak self] isAdmitted in
                if isAdmitted { self?.perform(job) } else { self?.receive(.segmentWithheld(job.id)) }
            }
        case .readLog(let read, let member): self.read(read, for: member)
        case .writeSnapshot(let writer): write(writer)
        case .loadSnapshot(let load): perform(load)
        case .readSnapshot(let read): self.read(read)
        case .chunkJob(let job, let id): disk.perform(job) { [weak self] in self?.receive(.chunkJobDone(id: id, $0)) }
        case .apply(let job): loop.workers.run(.apply, job.perform) { [weak self] in self?.receive(.entryApplied($0)) }
        case .free(let value, let returnsMemory):
            loop.workers.release(value) { [loop] in if returnsMemory { loop.workers.returnFreeMemory() } }
        case .returnMemory: loop.workers.returnFreeMemory()
        case .findLeftovers: disk.findLeftovers { [weak self] in self?.receive(.leftoversFound($0)) }
        case .send(let request, let address, let channel, let context):
            links.send(request, to: address, channel, context)
        case .reply(let response, let token): answer(response, to: token)
        case .answer(let answer, let id): self.answer(answer, to: id)
        case .answerLater(let query, let id):
            loop.defer(isSmall: query.isPointLookup) { [weak self] in
                guard let self, let result = replica.result(of: query, for: id) else { return }
                self.answer(result, to: id)
            }
        case .requestJoin(let target, let nodeID, let address, let asLearner):
            let call = JoinCall(nodeID: nodeID, address: address, asLearner: asLearner)
            links.requestJoin(at: target, call) { [weak self] in self?.receive(.joinAnswered($0)) }
        case .probe(let address, let context):
            probe.dial(address) { [weak self] in self?.receive(.probed(context, $0)) }
        case .askRelease(let instance, let address):
            links.release(at: address) { [weak self] in self?.receive(.releaseTold(instance, $0)) }
        case .administered(let response, let id): answer(response, to: id)
        case .report(let report): note(report.level, report.message)
        case .stop(let message): stopAtOnce(message)
        case .restart:
            if !isStopping {
                stopAtOnce("the node cannot restart itself (\(ProcessRestart.perform())): start it again")
            }
        }
    }

    // MARK: The log

    private func perform(_ job: DiskJob) {
        disk.perform(job) { [weak self] outcome in
            switch outcome {
            case .done: self?.receive(.diskCompleted(job.id))
            case .stalled(let failure, let completed):
                let free: UInt64 = failure.reportedFreeBytes
                self?.receive(.diskStalled(job.id, completed: completed, reason: "\(failure)", freeBytes: free))
            case .failed(let failure): self?.stop(after: failure)
            }
        }
    }

    private func read(_ read: LogRead, for member: Member.Number) {
        disk.read(read.path, offset: read.offset, count: read.count) { [weak self] result in
            self?.receive(.logRead(read, self?.bytes(of: result), for: member))
        }
    }

    // MARK: Snapshots

    private func write(_ writer: SnapshotWriter) {
        let id = writer.id
        let index = writer.position.index
        disk.write(writer) { [weak self] outcome in
            switch outcome {
            case .written(let result): self?.receive(.snapshotWritten(result))
            case .stalled(let failure):
                self?.receive(.snapshotNotWritten(id: id, reason: "\(failure)", freeBytes: failure.reportedFreeBytes))
            case .abandoned: self?.note(.info, "abandoned the snapshot of index \(index), since the node is stopping")
            case .failed(let failure): self?.stop(after: failure)
            }
        }
    }

    private func perform(_ load: SnapshotLoad) {
        disk.perform(load) { [weak self, id = load.id] result in
            guard let self else { return }
            // Once the snapshot is installed, the current state is no longer needed.
            retired = replica.stateMachine
            receive(.snapshotLoaded(id: id, result))
        }
    }

    private func read(_ read: SnapshotRead) {
        disk.snapshots.piecesRead += 1
        disk.read(read.path, offset: read.offset, count: read.count) { [weak self] result in
            self?.receive(.snapshotRead(read, self?.bytes(of: result)))
        }
    }

    /// Frees the state that a snapshot has replaced, on a worker, since it may be large.
    func releaseRetired() {
        guard retired != nil, !replica.isInstallingSnapshot else { return }
        disk.release(&retired) { [loop] in loop.workers.returnFreeMemory() }
    }

    // MARK: What the disk says

    private func bytes(of result: Result<[UInt8], DiskReadFailure>) -> [UInt8]? {
        switch result {
        case .success(let bytes): return bytes
        case .failure(let failure):
            log.logger.error("\(failure)")
            return nil
        }
    }

    /// Ends the process. A failed sync must not be retried, since the kernel may have dropped the unwritten pages.
    private func stop(after failure: DiskFailure) -> Never {
        let cure = failure.isOutOfSpace ? "free up disk space" : "fix the disk"
        stopAtOnce("\(failure). The node stops: \(cure), then start it again")
    }

    /// Ends the process, which would write to one directory and read from another.
    func stopWithoutDirectory() {
        stopAtOnce(DataDirectory.detachment(of: disk.image.directory, nodeID: replica.identity.nodeID))
    }

    /// Logs a slow sync, which delays all writes.
    func reportSlowSync(milliseconds: UInt64) {
        guard let skipped = slowSyncLines.admit(at: loop.nowNanoseconds) else { return }
        let others = skipped == 0 ? "" : " (\(skipped) more since the last such line)"
        note(.warning, "\(Trouble.diskSlow(replica.identity.nodeID, milliseconds: milliseconds))\(others)")
    }

    /// Logs that a port accepts no connections for the present.
    func reportAcceptPaused(because error: ReactorError) {
        guard acceptPauses.admit(at: loop.nowNanoseconds) != nil else { return }
        let cure = error.isOutOfDescriptors ? "; raise the limit (ulimit -n, or LimitNOFILE= of systemd)" : ""
        note(.warning, "\(error): new connections wait until others close\(cure)")
    }

    /// Logs once that the disk fills up.
    func reportFillingDisk() {
        let trouble = fillingDisk ?? lowInodes ?? replica.archiveTrouble
        if let trouble, !hasReportedFillingDisk { note(.warning, "\(trouble)") }
        hasReportedFillingDisk = trouble != nil
    }

    /// Ends the process at once. `exit` would wait for threads that may hang with the disk.
    func stopAtOnce(_ message: String) -> Never {
        log.logger.critical("\(message)")
        onExit?()
        _exit(ExitStatus.failure.rawValue)
    }
}
