import Bytes
import Raft
import Replay
import StateMachine

/// The part of a manifest that assigns a backup to a ``History``. Times are in milliseconds, and 0 stands for none.
struct BackupOrigin: Sendable, Equatable {
    /// The timestamp of the snapshot's last command.
    let entryTime: UInt64
    /// The cluster's record in the snapshot: the revision of its last backup, its shipped log, and their intervals.
    let previousBackup: LogIndex
    let shipped: RestorePoint
    let backupInterval: UInt64
    let shippingInterval: UInt64
    /// The start of its chain, if that is shipped to the same repository.
    var chainStart: UInt64 = 0
    /// See ``History/ID``.
    var branch: UInt64 = 0

    init(_ outline: SnapshotOutline) {
        let shipment: Shipment? = outline.backups.shipping?.latest
        entryTime = outline.lastTimestamp
        previousBackup = outline.backups.last?.revision ?? 0
        shipped = RestorePoint(revision: shipment?.through ?? 0, time: shipment?.time ?? 0)
        backupInterval = outline.backups.schedule?.interval ?? 0
        shippingInterval = shipment?.interval ?? 0
    }

    init(_ object: JSONObject) {
        func number(_ name: String) -> UInt64 { min(object[name]?.uint64 ?? 0, LogPosition.maximumIndex) }
        entryTime = number("entry_time")
        previousBackup = number("previous_backup")
        shipped = RestorePoint(revision: number("shipped_revision"), time: number("shipped_time"))
        backupInterval = number("backup_interval")
        shippingInterval = number("shipping_interval")
        chainStart = number("chain_start")
        branch = number("branch")
    }

    var document: JSONValue {
        [
            "entry_time": JSONValue(entryTime), "previous_backup": JSONValue(previousBackup),
            "shipped_revision": JSONValue(shipped.revision), "shipped_time": JSONValue(shipped.time),
            "backup_interval": JSONValue(backupInterval), "shipping_interval": JSONValue(shippingInterval),
            "chain_start": JSONValue(chainStart), "branch": JSONValue(branch),
        ]
    }
}
