import Bytes
import DataFiles
import PeerProtocol
public import Raft
public import ReplicaTypes
import StateMachine

// An upload asks every member, including this node, to hold each chunk. Once a majority of the voters holds all of them,
// its entry is logged.
extension ChunkStore {
    /// The pause before a request to a member is retried, and between two checks of an upload, in milliseconds.
    private static let uploadPauseMilliseconds: UInt64 = 100

    /// The upload that a request belongs to, which may begin with it.
    /// - Returns: `nil` if the request is rejected; then it has its response.
    func findOrBeginUpload(_ transfer: ContentsRequest.Transfer?, for request: ClientRequest.ID, now: Instant)
        -> Upload?
    {
        let known = transfer == nil ? nil : uploads.all.last { $0.transfer == transfer }
        let upload = known ?? Upload(number: takeNumber(), transfer: transfer)
        if known == nil {
            if uploads.all.count >= Uploads.maximumCount || uploads.byteCount >= Uploads.maximumBytes {
                upload.ending = .failed(
                    .overloaded(
                        reason: "\(uploads.all.count) uploads are running on this node; retry later"))
            }
            uploads.all.append(upload)
        }
        if let ending = upload.ending {
            answer(ending, to: request)
            return nil
        }
        if !upload.isAwaited { upload.waitingSince = now }
        upload.hasChanged = true
        return upload
    }

    func addPart(_ bytes: [UInt8], to upload: Upload, for request: ClientRequest.ID?) {
        let part = Upload.Part(bytes, request: request)
        upload.parts.append(part)
        uploads.byteCount += bytes.count
        startJob(.digest(bytes), for: .part(part, of: upload))
    }

    /// Has the members store the packs of a batch. The caller logs the entry, and ends the upload.
    func uploadPacks(_ batch: ArchiveBatch, _ view: ClusterView) -> Upload {
        let upload = Upload(number: takeNumber(), transfer: nil)
        upload.isPacks = true
        upload.isRewrite = !batch.command.released.isEmpty
        upload.waitingSince = view.now
        upload.renew(under: view.sweep)
        for (bytes, pack) in zip(batch.packs, batch.command.packs) {
            let part = Upload.Part(bytes, request: nil)
            part.digest = pack.id
            upload.parts.append(part)
            uploads.byteCount += bytes.count
        }
        uploads.all.append(upload)
        wake()
        return upload
    }

    func abortUpload(_ transfer: ContentsRequest.Transfer) {
        guard let place = uploads.all.lastIndex(where: { $0.transfer == transfer }) else { return }
        endUpload(uploads.all.remove(at: place), .failed(.unavailable(reason: "the upload was aborted")))
    }

    func endUpload(_ upload: Upload, _ ending: Answer) {
        upload.ending = ending
        while !upload.parts.isEmpty {
            if let request = uploads.removeFirstPart(of: upload).request { answer(ending, to: request) }
        }
        // The owner answers a write that has started.
        if let write = upload.write.take(), write.phase == .waiting { answer(ending, to: write.request) }
    }

    func driveUploads(_ view: ClusterView) {
        guard !uploads.all.isEmpty else { return }
        let visitsAll = view.now >= uploads.nextCheck
        if visitsAll { uploads.nextCheck = view.now.advanced(byMilliseconds: Self.uploadPauseMilliseconds) }
        let sweep = view.sweep
        let running = uploads.all.filter { ($0.hasChanged || visitsAll || $0.sweep < sweep) && !$0.hasEnded }
        for upload in running {
            upload.hasChanged = view.contentsObstacle != nil
            upload.renew(under: view.sweep)
            uploads.takeDigests(of: upload)
        }
        if !running.isEmpty, view.contentsObstacle == nil {
            for member in view.configuration.members { requestHolds(for: running, of: member, view) }
        }
        for upload in running where upload.isAwaited { advance(upload, view) }
        uploads.all.removeAll { $0.hasEnded && $0.transfer == nil }
        if uploads.all.contains(where: { !$0.hasEnded }) { wake(at: uploads.nextCheck) }
    }

    // MARK: Holders

    /// Fills a member's window: the uploads take turns, a chunk each.
    private func requestHolds(for running: [Upload], of member: Member, _ view: ClusterView) {
        guard let instance = member.instance else { return }
        let last = uploads.windows[instance]?.last ?? 0
        var turns = running.filter { $0.number > last } + running.filter { $0.number <= last }
        while !turns.isEmpty { turns = turns.filter { requestNextHold(for: $0, of: member, instance, view) } }
    }

    /// - Returns: false if there is nothing to request now.
    private func requestNextHold(for upload: Upload, of member: Member, _ instance: InstanceID, _ view: ClusterView)
        -> Bool
    {
        let holder = upload.holders[instance] ?? Upload.Holder()
        guard holder.requested < upload.chunks.count else { return false }
        // It may have to wait for the pause or for the window.
        upload.hasChanged = true
        guard view.now >= holder.pauseEnd else { return false }
        let chunk: Chunk = upload.chunks[holder.requested]
        let isRenewal: Bool = holder.requested < holder.everHeld
        let weight = isRenewal ? 0 : chunk.size
        let isSmall = weight <= settings.contents.inlineBytes
        var window = uploads.windows[instance] ?? Uploads.Window()
        guard window.count < Uploads.Window.maximumCount, isSmall || window.bytes < Uploads.Window.maximumBytes else {
            return false
        }
        window.count += 1
        window.bytes += weight
        if !isSmall || window.count == Uploads.Window.maximumCount { window.last = upload.number }
        uploads.windows[instance] = window
        upload.holders[instance, default: holder].requested += 1
        let call = Upload.HoldRequest(
            upload: upload, holder: instance, position: holder.requested, round: holder.round, weight: weight)
        // A delayed message must not bring a pack back after a purge.
        let bytes = isSmall && !isRenewal && !upload.isPacks ? uploads.bytes(of: chunk.id) : nil
        let request = Hold(
            chunk, sweep: upload.sweep, isRenewal: isRenewal, isRewrite: upload.isRewrite, bytes: bytes ?? [])
        if instance == identity.instance {
            hold(PendingHold(request: request, sender: .upload(call)), view)
        } else {
            send(.hold(request), to: member, for: .hold(call))
        }
        return true
    }

    func holdAnswered(_ call: Upload.HoldRequest, _ response: ChunkResponse?, now: Instant) {
        let upload = call.upload
        upload.hasChanged = true
        if case .noRoom = response { uploads.rejectedAt = now }
        if upload.isPacks { tickets.hasNews = true }
        var window: Uploads.Window = uploads.windows[call.holder] ?? Uploads.Window()
        window.count -= 1
        window.bytes -= call.weight
        invariant(window.count >= 0 && window.bytes >= 0, "the upload window of \(call.holder) is negative")
        uploads.windows[call.holder] = window
        guard var holder = upload.holders[call.holder], holder.round == call.round else { return }
        defer { upload.holders[call.holder] = holder }
        if response == .held, call.weight > 0 { upload.lastStored = now }
        if response == .held { return holder.confirm(call.position) }
        let obstacle: Upload.Holder.Obstacle =
            if case .noRoom(let reason) = response { .noSpace(reason: reason) } else { .unreachable }
        holder.fail(obstacle, until: now.advanced(byMilliseconds: Self.uploadPauseMilliseconds))
    }

    // MARK: Progress

    private func advance(_ upload: Upload, _ view: ClusterView) {
        switch upload.write?.phase {
        case .started: return
        case .ended: return endUpload(upload, .failed(.unavailable(reason: "the upload has already ended")))
        case .waiting, nil: break
        }
        // A node without space passes the chunks on from memory.
        let own: Upload.Holder = upload.holders[identity.instance] ?? Upload.Holder()
        while let end = upload.parts.first?.end, own.everHeld >= end || own.obstacle != nil,
            upload.isHeld(through: end, in: view.configuration)
        {
            if let request = uploads.removeFirstPart(of: upload).request { answer(.done, to: request) }
            upload.waitingSince = view.now
        }
        if let failure = failure(of: upload, view) { return endUpload(upload, .failed(failure)) }
        guard let write = upload.write, upload.parts.isEmpty, view.now >= write.notBefore, view.contentsObstacle == nil,
            upload.isHeld(through: upload.chunks.count, in: view.configuration)
        else { return }
        let holders: [InstanceID] = upload.holders(of: upload.chunks.count, in: view.configuration)
        let promise = ContentsCommand.Promise(holders: holders, sweep: upload.sweep)
        let operation: Operation = write.operation.storing(upload.chunks, digest: upload.digest, promise)
        let key: IdempotencyKey? = write.key.map { $0.including(upload.digest?.bytes ?? []) }
        upload.write?.phase = .started
        handOver(write.request, as: .write(operation, key: key, for: write.request))
    }

    /// Takes the news that a ``ChunkOutput/write(_:key:for:)`` has an outcome, or was rejected.
    public func writeEnded(of request: ClientRequest.ID) {
        uploads.all.first { $0.write?.request == request }?.write?.phase = .ended
    }

    /// Takes a request back whose entry changed nothing, since sweeps or a membership change came before it.
    public func retryUpload(of request: ClientRequest.ID, under sweep: UInt64, now: Instant) {
        accept(request)
        guard let upload = uploads.all.first(where: { $0.write?.request == request }) else {
            let reason: String = "the contents are not stored on a majority: send them again"
            return answer(.failed(.unavailable(reason: reason)), to: request)
        }
        upload.renew(under: sweep)
        upload.write?.phase = .waiting
        upload.write?.notBefore = now.advanced(byMilliseconds: settings.retryMilliseconds)
        wake()
    }

    /// The reason why an upload cannot continue; `nil` while it may.
    private func failure(of upload: Upload, _ view: ClusterView) -> RequestFailure? {
        let waited: UInt64 = view.now.milliseconds(since: upload.waitingSince)
        let isLate: Bool = waited >= settings.contents.unreachableMilliseconds
        if let reason = view.contentsObstacle, isLate { return .unavailable(reason: reason) }
        guard isLate || upload.holders.values.contains(where: { $0.obstacle != nil }) else { return nil }
        var full: [String] = []
        var behind: [String] = []
        var unreachableCount: Int = 0
        for voter in view.configuration.voters {
            let holder: Upload.Holder? = voter.instance.flatMap { upload.holders[$0] }
            guard holder?.held ?? 0 < upload.chunks.count else { continue }
            if case .noSpace(let reason) = holder?.obstacle {
                full.append("\(voter.name): \(reason)")
            } else {
                behind.append(voter.name)
                if voter.instance == nil || holder?.obstacle != nil { unreachableCount += 1 }
            }
        }
        let isHopeless: Bool = full.count + (isLate ? unreachableCount : 0) > view.spareVoters
        guard isHopeless || waited >= settings.contents.uploadTimeoutMilliseconds else { return nil }
        guard full.isEmpty else {
            return .noSpace(
                reason: """
                    no majority has space for the contents \(Printable.parenthesized(full.joined(separator: "; "))). Delete heaps or \
                    conversations, add disk space, or raise --max-contents-size; nothing was changed
                    """)
        }
        let names: String = behind.isEmpty ? identity.nodeID : behind.joined(separator: ", ")
        return .unavailable(
            reason: "the contents are not stored on a majority: \(names) did not acknowledge them; nothing was changed")
    }
}

extension IdempotencyKey {
    /// The key of the same request with a body of this digest. Holders and sweep are not part of it: a retry has others.
    fileprivate func including(_ digest: [UInt8]) -> IdempotencyKey {
        var hash = FNV1a()
        hash.add(digest)
        return IdempotencyKey(scope: scope, fingerprint: fingerprint ^ hash.value)
    }
}
