import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/backups`: the holds of running backups and the record of the last one (docs/operations/backup.md).
enum Backups {
    /// From a second to a year.
    private static let intervalSeconds: ClosedRange<UInt64> = 1...366 * 86_400
    /// The end of the year 9999.
    static let maximumMilliseconds: UInt64 = 253_402_300_799_999

    static func begin(_ request: APIRequest) throws(APIError) -> APICall {
        let interval: UInt64? = try number("interval", try arguments(of: request, allowed: ["interval"]))
        guard interval.map(intervalSeconds.contains) ?? true else {
            throw .badRequest("invalid_body", "`interval` must be 1 to \(intervalSeconds.upperBound) seconds")
        }
        return call(.begin(id: try id(of: request), interval: interval.map { $0 * 1000 }))
    }

    static func renew(_ request: APIRequest) throws(APIError) -> APICall {
        let revision: UInt64? = try number("revision", try arguments(of: request, allowed: ["revision"]))
        return call(.renew(id: try id(of: request), revision: revision))
    }

    static func complete(_ request: APIRequest) throws(APIError) -> APICall {
        let arguments = try arguments(of: request, allowed: ["revision", "size", "location", "scheduled"])
        guard let revision = try number("revision", arguments), let size = try number("size", arguments),
            let location = arguments.value("location")?.string, location.utf8.count <= BackupState.maximumLocationBytes,
            let isScheduled = arguments.value("scheduled")?.bool
        else {
            throw .badRequest(
                "invalid_body",
                "needs the numbers `revision` and `size`, the boolean `scheduled`, and a `location` of at most \(BackupState.maximumLocationBytes) bytes"
            )
        }
        return call(
            .complete(
                id: try id(of: request), revision: revision, size: size, location: location, isScheduled: isScheduled))
    }

    static func cancel(_ request: APIRequest) throws(APIError) -> APICall { call(.cancel(id: try id(of: request))) }

    static func unschedule(_: APIRequest) throws(APIError) -> APICall { call(.unschedule) }

    static func ship(_ request: APIRequest) throws(APIError) -> APICall {
        let names: [String] = ["shipper", "interval", "chain", "through", "time", "needed_backup", "host", "location"]
        let arguments = try arguments(of: request, allowed: names)
        guard let shipper = try number("shipper", arguments), let interval = try number("interval", arguments),
            Shipment.intervalSeconds.contains(interval), let chain = try number("chain", arguments),
            let through = try number("through", arguments), let time = try number("time", arguments),
            max(chain, time) <= maximumMilliseconds, let host = arguments.value("host")?.string,
            let location = arguments.value("location")?.string,
            max(host.utf8.count, location.utf8.count) <= BackupState.maximumLocationBytes
        else {
            throw .badRequest(
                "invalid_body",
                """
                needs the numbers `shipper`, `chain`, `through` and `time`, an `interval` of 1 to \
                \(Shipment.intervalSeconds.upperBound) seconds, and a `host` and a `location` of at most \
                \(BackupState.maximumLocationBytes) bytes
                """)
        }
        var shipment = Shipment(shipper: shipper, host: host, location: location, interval: interval * 1000)
        shipment.chain = chain
        shipment.through = through
        shipment.time = time
        shipment.neededBackup = try number("needed_backup", arguments)
        return call(.ship(shipment))
    }

    private static func id(of request: APIRequest) throws(APIError) -> UInt64 {
        guard let bytes = Hex.decode(String(decoding: try request.name(), as: UTF8.self)), bytes.count == 8 else {
            throw .badRequest("invalid_name", "a backup id must be 16 hexadecimal digits")
        }
        return bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }

    private static func arguments(of request: APIRequest, allowed: [String]) throws(APIError) -> Arguments {
        try request.readObject("invalid_body") { try Arguments($0, allowed: allowed) }
    }

    private static func number(_ name: String, _ arguments: Arguments) throws(APIError) -> UInt64? {
        guard let value = arguments.value(name) else { return nil }
        guard let number = value.uint64 else { throw .badRequest("invalid_body", "`\(name)` must be a whole number") }
        return number
    }

    private static func call(_ command: BackupCommand) -> APICall {
        APICall(.write(.backup(command))) { answer in
            guard case .outcome(.backup(let outcome)) = answer else { return answer.refusal }
            return switch outcome {
            case .done: .object(.ok) { $0.pair("ok", true) }
            case .notDue: .error(.conflict, code: "not_due", message: "no backup is due yet")
            case .alreadyRunning:
                .error(.conflict, code: "already_running", message: "another scheduled backup is running")
            case .tooMany:
                .error(
                    .conflict, code: "too_many_backups",
                    message: "\(BackupState.maximumHolds) backups are running: wait for one to finish or expire")
            }
        }
    }
}
