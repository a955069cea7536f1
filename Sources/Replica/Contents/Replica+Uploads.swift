import Bytes
import Raft
import StateMachine

// An upload asks every member to hold each chunk, this node among them. When a majority of the voters holds all, its entry is logged.
extension Replica {
    /// The pause before a member is asked again, and between two looks at an upload that waits, in milliseconds.
    private static let uploadPauseMilliseconds: UInt64 = 100

    /// The upload that a request belongs to, which may begin with it.
    /// - Returns: `nil` if the request is refused; then it has its answer.
    func upload(_ transfer: ContentsRequest.Transfer?, for request: ClientRequest.ID, now: Instant) -> Upload? {
        let known = transfer == nil ? nil : contents.uploads.all.last { $0.transfer == transfer }
        let upload = known ?? Upload(number: contents.takeNumber(), transfer: transfer)
        if known == nil {
            if contents.uploads.all.count >= Uploads.maximumCount || contents.uploads.byteCount >= Uploads.maximumBytes
            {
                upload.ending = .failed(
                    .overloaded(
                        reason: "\(contents.uploads.all.count) uploads are running on this node; retry later"))
            }
            contents.uploads.all.append(upload)
        }
        if let ending = upload.ending {
            answer(ending, to: request)
            return nil
        }
        if !upload.isAwaited { upload.waitingSince = now }
        return upload
    }

    func add(_ bytes: [UInt8], to upload: Upload, for request: ClientRequest.ID?) {
        let part = Upload.Part(bytes, request: request)
        upload.parts.append(part)
        contents.uploads.byteCount += bytes.count
        start(.digest(bytes), .part(part))
    }

    /// Has the members store the packs of a batch. The archiver logs the entry, and ends the upload.
    func uploadPacks(_ batch: ArchiveBatch, now: Instant) -> Upload {
        let upload = Upload(number: contents.takeNumber(), transfer: nil)
        (upload.isArchive, upload.waitingSince) = (true, now)
        upload.renew(under: stateMachine.contents.sweep)
        for (bytes, pack) in zip(batch.packs, batch.command.packs) {
            let part = Upload.Part(bytes, request: nil)
            part.digest = pack.id
            upload.parts.append(part)
            contents.uploads.byteCount += bytes.count
        }
        contents.uploads.all.append(upload)
        contents.wake()
        return upload
    }

    func endUpload(_ transfer: ContentsRequest.Transfer) {
        guard let place = contents.uploads.all.lastIndex(where: { $0.transfer == transfer }) else { return }
        end(contents.uploads.all.remove(at: place), .failed(.unavailable(reason: "the upload was aborted")))
    }

    func end(_ upload: Upload, _ ending: Answer) {
        upload.ending = ending
        while !upload.parts.isEmpty {
            if let request = contents.uploads.removeFirstPart(of: upload).request { answer(ending, to: request) }
        }
        // A write that is on its way is answered like any other.
        if let write = upload.write.take(), write.number == nil { answer(ending, to: write.request) }
    }

    func driveUploads(now: Instant) {
        let running = contents.uploads.all.filter { $0.ending == nil }
        let (configuration, sweep) = (raft.configuration, stateMachine.contents.sweep)
        for upload in running {
            upload.renew(under: sweep)
            contents.uploads.takeDigests(of: upload)
        }
        if !running.isEmpty, mayLog(format: .upgrades) {
            for member in configuration.members { askToHold(running, member, now: now) }
        }
        for upload in running where upload.isAwaited { advance(upload, configuration, now: now) }
        contents.uploads.all.removeAll { $0.transfer == nil && $0.ending != nil }
        if !running.isEmpty { contents.wake(at: now.advanced(byMilliseconds: Replica.uploadPauseMilliseconds)) }
    }

    // MARK: Holders

    /// Fills a member's window: the uploads take turns, a chunk each.
    private func askToHold(_ uploads: [Upload], _ member: Member, now: Instant) {
        guard let instance = member.instance else { return }
        let last = contents.uploads.windows[instance]?.last ?? 0
        var turns = uploads.filter { $0.number > last } + uploads.filter { $0.number <= last }
        while !turns.isEmpty { turns = turns.filter { askToHoldNext(of: $0, member, instance, now: now) } }
    }

    /// - Returns: false if there is nothing to ask now.
    private func askToHoldNext(of upload: Upload, _ member: Member, _ instance: InstanceID, now: Instant) -> Bool {
        let holder = upload.holders[instance] ?? Upload.Holder()
        guard holder.asked < upload.chunks.count, now >= holder.pauseEnd else { return false }
        let (chunk, isRenewal) = (upload.chunks[holder.asked], holder.asked < holder.everHeld)
        let weight = isRenewal ? 0 : chunk.size
        let isSmall = weight <= settings.contents.inlineBytes
        var window = contents.uploads.windows[instance] ?? Uploads.Window()
        guard window.count < Uploads.Window.maximumCount, isSmall || window.bytes < Uploads.Window.maximumBytes else {
            return false
        }
        (window.count, window.bytes) = (window.count + 1, window.bytes + weight)
        if !isSmall || window.count == Uploads.Window.maximumCount { window.last = upload.number }
        contents.uploads.windows[instance] = window
        upload.holders[instance, default: holder].asked += 1
        let ticket = Upload.Ticket(
            upload: upload, holder: instance, place: holder.asked, round: holder.round, weight: weight)
        // A delayed message must not bring a pack back after a purge.
        let bytes = isSmall && !isRenewal && !upload.isArchive ? contents.uploads.bytes(of: chunk.id) : nil
        let request = Hold(chunk, sweep: upload.sweep, isRenewal: isRenewal, bytes: bytes ?? [])
        if instance == identity.instance {
            hold(request, for: .upload(ticket), now: now)
        } else {
            ask(member, .hold(request), .hold(ticket))
        }
        return true
    }

    func holdAnswered(_ ticket: Upload.Ticket, _ response: ChunkResponse?, now: Instant) {
        let upload = ticket.upload
        if upload.isArchive { archiver.wake() }
        contents.uploads.windows[ticket.holder]?.count -= 1
        contents.uploads.windows[ticket.holder]?.bytes -= ticket.weight
        guard var holder = upload.holders[ticket.holder], holder.round == ticket.round else { return }
        defer { upload.holders[ticket.holder] = holder }
        if response == .held { return holder.confirm(ticket.place) }
        let obstacle: Upload.Holder.Obstacle =
            if case .noRoom(let reason) = response { .noRoom(reason: reason) } else { .silent }
        holder.fail(obstacle, until: now.advanced(byMilliseconds: Replica.uploadPauseMilliseconds))
    }

    // MARK: Progress

    private func advance(_ upload: Upload, _ configuration: Configuration, now: Instant) {
        if let number = upload.write?.number {
            if !writes.isWaiting(number) { end(upload, .failed(.unavailable(reason: "the upload has already ended"))) }
            return
        }
        // A node without room passes the chunks on from memory.
        let own = upload.holders[identity.instance] ?? Upload.Holder()
        while let end = upload.parts.first?.end, own.everHeld >= end || own.obstacle != nil,
            upload.isHeld(through: end, in: configuration)
        {
            if let request = contents.uploads.removeFirstPart(of: upload).request { answer(.done, to: request) }
            upload.waitingSince = now
        }
        if let failure = failure(of: upload, configuration, now: now) { return end(upload, failure) }
        guard let write = upload.write, upload.parts.isEmpty, now >= write.notBefore, mayLog(format: .upgrades),
            upload.isHeld(through: upload.chunks.count, in: configuration)
        else { return }
        let holders = upload.holders(of: upload.chunks.count, in: configuration)
        let promise = ContentsCommand.Promise(holders: holders, sweep: upload.sweep)
        let operation = write.operation.storing(upload.chunks, digest: upload.digest, promise)
        let key = write.key.map { $0.including(upload.digest?.bytes ?? []) }
        // No write has the number 0: one that is refused at once is over.
        upload.write?.number = startWrite(operation, key: key, for: write.request, now: now) ?? 0
    }

    /// The entry of an upload has changed nothing, since sweeps or other voters came before it. It is repeated as a new write.
    func repeatUpload(of request: ClientRequest.ID, under sweep: UInt64, now: Instant) {
        guard let upload = contents.uploads.all.first(where: { $0.write?.request == request }) else {
            return answer(
                .failed(.unavailable(reason: "the contents are not stored on a majority: send them again")), to: request
            )
        }
        upload.renew(under: sweep)
        upload.write?.number = nil
        upload.write?.notBefore = now.advanced(byMilliseconds: settings.retryDelayMilliseconds)
        contents.wake()
    }

    /// The answer to an upload that cannot go on; `nil` while it may.
    private func failure(of upload: Upload, _ configuration: Configuration, now: Instant) -> Answer? {
        let waited = now.milliseconds(since: upload.waitingSince)
        let isLate = waited >= settings.contents.unreachableMilliseconds
        // A cluster that has just formed needs a moment to find out that all members are new enough.
        if !mayLog(format: .upgrades),
            isLate || stateMachine.memberAttributes.contains(where: { !$0.isAtLeast(.withUpgrades) })
        {
            return .failed(
                .unavailable(reason: configuration.isEmpty ? unavailability(now: now) : upgradeNeed(.withUpgrades)))
        }
        guard isLate || upload.holders.values.contains(where: { $0.obstacle != nil }) else { return nil }
        var (full, behind, silentCount): ([String], [String], Int) = ([], [], 0)
        for voter in configuration.voters {
            let holder = voter.instance.flatMap { upload.holders[$0] }
            guard holder?.held ?? 0 < upload.chunks.count else { continue }
            if case .noRoom(let reason) = holder?.obstacle {
                full.append("\(voter.name): \(reason)")
            } else {
                behind.append(voter.name)
                if voter.instance == nil || holder?.obstacle != nil { silentCount += 1 }
            }
        }
        let isHopeless = full.count + (isLate ? silentCount : 0) > voterSurplus
        guard isHopeless || waited >= settings.contents.uploadTimeoutMilliseconds else { return nil }
        guard full.isEmpty else {
            return .failed(
                .noSpace(
                    reason: """
                        no majority has space for the contents (\(full.joined(separator: "; "))). Delete heaps, add \
                        disk space, or raise --max-contents-size; nothing was changed
                        """))
        }
        let cause =
            behind.isEmpty ? unavailability(now: now) : "\(behind.joined(separator: ", ")) did not acknowledge them"
        return .failed(.unavailable(reason: "the contents are not stored on a majority: \(cause); nothing was changed"))
    }
}

extension IdempotencyKey {
    /// The key of the same request with a body of this digest. Holders and sweep are no part of it: a retry has others.
    fileprivate func including(_ digest: [UInt8]) -> IdempotencyKey {
        var hash = FNV1a()
        hash.add(digest)
        return IdempotencyKey(scope: scope, fingerprint: fingerprint ^ hash.value)
    }
}
