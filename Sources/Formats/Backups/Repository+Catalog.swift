import Bytes

extension Repository {
    /// - Throws: also if there is no backup, unless the location is known to be an empty repository.
    public func catalog() throws -> Catalog {
        progress("listing \(location)")
        let indexes: Listing = try store.list(.indexes)
        let catalog = try catalog(indexes: indexes) { _ in true }
        if catalog.all.isEmpty { try store.checkIsEmpty() }
        // A listing that fails with "not found" looks like an empty one.
        // discarded: an unfinished backup has no manifest
        if catalog.finished.isEmpty, let id = catalog.unfinished.first, (try? manifest(of: id)) != nil,
            try finishedBackups().isEmpty
        {
            throw BackupFailure(
                "\(Folder.backups)/\(id) exists, but \(location) does not list it: check the storage, and retry")
        }
        return catalog
    }

    public func finishedBackups() throws -> Set<BackupID> { BackupID.finished(in: try store.list(.backups)) }

    /// The reason why the chunks that the backups need are unknown: an index has a name that is no ``BackupID``.
    /// Interrupted uploads and files with other contents are not indexes.
    func unknownIndex(among indexes: Listing) throws -> String? {
        var names: [String] = []
        let unknown: Listing = indexes.filter { BackupID($0.key) == nil && !$0.key.hasSuffix(".partial") }
        try store.readListed(unknown, in: .indexes) { name, source in
            var damage: [DamagedObject] = []
            // What cannot be read, such as a folder, counts only if its name has a cluster's id.
            let isIndex = try Repository.noting(&damage) { BackupIndex.isIndex(try source.readAll()) }
            if isIndex ?? name.contains(/[0-9a-f]{32}/) { names.append(name) }
        }
        return names.min().map {
            """
            \(Folder.indexes)/\(Printable.text($0)) in \(location) is the index of a backup, but this raftctl cannot \
            parse its name. Restore its original name, use the raftctl that wrote it, or delete it
            """
        }
    }

    /// Called if parts of a backup are missing, so that a concurrent prune is not taken for damage.
    public func checkIsKept(_ id: BackupID) throws {
        guard try !finishedBackups().contains(id) else { return }
        throw BackupFailure(
            "backup \(id.short) was pruned from \(location) while it was read: use a newer one, and keep more backups meanwhile"
        )
    }

    /// Lists and reads manifests. It starts over if one is pruned meanwhile, since a newer one has then appeared.
    func catalog(indexes: Listing, where isIncluded: (BackupID) -> Bool) throws -> Catalog {
        for _ in 0..<10 {
            let finished = try finishedBackups().filter(isIncluded)
            let catalog = try catalog(finished: finished, indexes: indexes)
            if catalog.finished.count == finished.count { return catalog }
        }
        throw BackupFailure("backups keep disappearing from \(location): retry when no prune is running")
    }

    /// Reads the manifests of those finished backups that still exist.
    func catalog(finished: Set<BackupID>, indexes: Listing) throws -> Catalog {
        var manifests: [BackupID: BackupManifest?] = [:]
        let names = Listing(uniqueKeysWithValues: finished.map { ("\($0)", 0) })
        try store.readListed(names, in: .backups) { name, source in
            guard let id = BackupID(name) else { return }
            var damage: [DamagedObject] = []
            let bytes = try Repository.noting(&damage, source.readAll)
            manifests[id] = .some(try BackupManifest.decode(bytes ?? [], of: id))
        }
        return Catalog(manifests: manifests, unfinished: BackupID.all(in: indexes).subtracting(finished))
    }
}
