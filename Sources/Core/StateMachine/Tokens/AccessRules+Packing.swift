import Bytes

// Rules with more than 64 scopes, within disk format 9.
//
// The scopes are encoded as usual, and those bytes are cut into pieces. Each piece is stored as a read scope: the exact
// name of a lease, which is the byte 255 and the piece. No lease has such a name.
extension AccessRules {
    private static let marker: UInt8 = 255
    private static let pieceBytes = Scope.maximumNameCount - 1

    public var scopeCount: Int { read.count + write.count }

    /// The rules as they are stored; `nil` if their names are too long together.
    public var packed: AccessRules? {
        guard scopeCount > Self.maximumStoredScopes else { return self }
        var writer = ByteWriter()
        writer.append(scopes: read)
        writer.append(scopes: write)
        let bytes = writer.bytes
        let pieces = stride(from: 0, to: bytes.count, by: Self.pieceBytes).map {
            Scope(resource: .leases, name: [Self.marker] + bytes[$0...].prefix(Self.pieceBytes), isPrefix: false)
        }
        guard pieces.count <= Self.maximumStoredScopes else { return nil }
        return AccessRules(isAdministrator: isAdministrator, readsMetrics: readsMetrics, read: pieces)
    }

    /// The inverse of ``packed``. Rules that it cannot have produced stay as they are.
    var unpacked: AccessRules {
        guard read.first?.name.first == Self.marker else { return self }
        let bytes = read.flatMap { $0.name.dropFirst() }
        var reader = ByteReader(bytes)
        var rules = self
        do {
            rules.read = try reader.readScopes()
            rules.write = try reader.readScopes()
        } catch {
            return self
        }
        return rules.packed == self ? rules : self
    }
}
