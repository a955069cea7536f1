// `Diagnostics` and `ReplicaTypes` are targets of their own so that the APIs compile without `Replica`
// (docs/internals/build.md#build-time).
@_exported public import Chunks
@_exported public import Compaction
@_exported public import Diagnostics
@_exported public import Links
@_exported public import Members
@_exported public import ReplicaTypes
