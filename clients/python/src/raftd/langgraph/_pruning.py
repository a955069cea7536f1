"""Which checkpoints a pruned thread keeps."""

from collections.abc import Sequence

from langgraph.checkpoint.serde.base import SerializerProtocol

from ._keys import Address
from ._reading import read_stored
from ._records import SavedCheckpoint, Summary
from ._steps import Steps


def needed(serde: SerializerProtocol, summaries: Sequence[Summary]) -> Steps[set[Address]]:
    """The newest checkpoint of each namespace, and what it is rebuilt from. `summaries` begins with the newest.

    A DeltaChannel stores its value only now and then. In between it is rebuilt from the writes to the checkpoints
    before, so these are kept back to the last one with the value."""
    kept: set[Address] = set()
    for address in {each.address.namespace: each.address for each in reversed(summaries)}.values():
        channels: set[str] | None = None
        while address not in kept and (stored := (yield from read_stored(address))):
            kept.add(address)
            saved = yield from stored.saved(serde)
            channels = rebuilt_channels(saved) if channels is None else channels
            channels -= {*saved["checkpoint"]["channel_values"], *stored.summary.values}
            if not channels or not saved["parent"]:
                break
            address = address.at(saved["parent"])
    return kept


def rebuilt_channels(saved: SavedCheckpoint) -> set[str]:
    """The delta channels that were written to, and whose value is not in this checkpoint."""
    checkpoint = saved["checkpoint"]
    counted = set(saved["metadata"].get("counters_since_delta_snapshot") or ())
    return (counted & checkpoint["channel_versions"].keys()) - checkpoint["channel_values"].keys()
