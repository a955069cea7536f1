public import Raft

// A member that holds the disk format back (`--max-format`) announces the release of that format instead of its own,
// with a reserved patch number: `0.5.999` for format 7. Every release then treats it as a member of that release.
extension MemberAttributes {
    private static let heldPatch: UInt32 = 999

    /// The format at which the member holds the cluster; `nil` if it does not.
    public var heldFormat: FormatFile.LogContents? {
        guard let release, release.patch == Self.heldPatch else { return nil }
        return FormatFile.LogContents.holdable.first { isOf($0.firstRelease) }
    }

    /// These attributes for a member that holds `format`. A provisional version stays provisional.
    public func holding(_ format: FormatFile.LogContents) -> MemberAttributes {
        let held: Release = Release(format.firstRelease.major, format.firstRelease.minor, Self.heldPatch)
        return MemberAttributes(
            instance: instance, nodeID: nodeID, clientAddress: clientAddress,
            version: isFinal ? held.description : held.provisionalText, maxStateSize: maxStateSize,
            maxValueSize: maxValueSize)
    }
}
