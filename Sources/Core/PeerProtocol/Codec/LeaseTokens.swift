import Bytes
import Raft

// A list of lease tokens in a message: their count, and then 8 bytes for each.

extension FieldReader {
    mutating func leases() throws(CodecFailure) -> [UInt64] {
        var leases: [UInt64] = []
        for _ in 0..<(try count("leases", maximum: PeerCodec.maximumRenewals, minimumSize: 8)) {
            leases.append(try uint64("lease"))
        }
        return leases
    }
}

extension ByteWriter {
    /// - Precondition: at most ``PeerCodec/maximumRenewals``.
    mutating func append(leases: [UInt64]) {
        append(count: leases.count, maximum: PeerCodec.maximumRenewals)
        for lease in leases { append(lease) }
    }
}
