import Bytes
import HTTP
public import StateMachine

extension LeaseCommand {
    /// A grant, from the members of a client's request: `owner`, `ttl` in seconds, and `value`.
    public init(granting name: [UInt8], _ arguments: Arguments) throws(ArgumentFailure) {
        guard let milliseconds = try arguments.time("ttl", within: Lease.seconds) else {
            throw ArgumentFailure("ttl", "is missing: give the TTL of the lease in seconds")
        }
        guard !name.starts(with: Lease.keyPrefix) else {
            throw ArgumentFailure(
                "name", "must not start with kv/, which is reserved for key TTLs: use `PUT /v1/kv/KEY?ttl=`")
        }
        let value = try arguments.text("value") ?? []
        guard value.count <= Lease.maximumValueCount else {
            throw ArgumentFailure("value", "has \(value.count) bytes; the limit is \(Lease.maximumValueCount)")
        }
        self = .grant(
            name: name, owner: try arguments.requiredName("owner"), value: value, milliseconds: milliseconds)
    }
}

extension Lease {
    /// The times that a lease may be given, in seconds.
    public static let seconds = times.lowerBound / 1000...times.upperBound / 1000
}

extension Arguments {
    /// A time, from seconds to milliseconds; `nil` if it is absent or `null`.
    public func time(_ name: String, within range: ClosedRange<UInt64>) throws(ArgumentFailure) -> UInt64? {
        guard let value = value(name) else { return nil }
        guard let seconds = value.double, Double(range.lowerBound) <= seconds, seconds <= Double(range.upperBound)
        else {
            throw ArgumentFailure(name, "must be a duration of \(range.lowerBound) to \(range.upperBound) seconds")
        }
        return UInt64((seconds * 1000).rounded())
    }

    /// The token of a lease, which must be there.
    public func requiredLeaseToken(_ name: String) throws(ArgumentFailure) -> UInt64 {
        guard let token = value(name)?.wholeNumber else {
            throw ArgumentFailure(name, "is missing or invalid: give the fencing token of the lease")
        }
        return token
    }
}

extension LeaseClaim {
    /// Reads `NAME;TOKEN`, the name percent-encoded as in a path.
    /// - Parameter source: the name of the header or argument that has it.
    public init(_ source: String, _ text: String) throws(ArgumentFailure) {
        try self.init(source, utf8: ArraySlice(text.utf8))
    }

    init(_ source: String, utf8 bytes: ArraySlice<UInt8>) throws(ArgumentFailure) {
        guard let separator = bytes.firstIndex(of: UInt8(ascii: ";")),
            let name = RequestTarget.percentDecoded(bytes[..<separator]),
            let token = Decimal.number(utf8: bytes[(separator + 1)...])
        else { throw ArgumentFailure(source, "must be a lease's NAME;TOKEN, such as task-7;91") }
        self.init(name: try Arguments.checkedName(name, source), token: token)
    }
}
