"""Which checkpoints a pruned thread keeps."""

from collections.abc import Collection

from langgraph.checkpoint.serde.base import SerializerProtocol

from ..._core.steps import Steps
from .._common.checkpoints import rebuilt_channels
from .._common.keys import Address
from .prefetch import Prefetch
from .reading import read_stored


def needed(serde: SerializerProtocol, tips: Collection[Address]) -> Steps[set[Address]]:
    """These checkpoints, and what they are rebuilt from.

    A DeltaChannel stores its value only now and then. In between it is rebuilt from the writes to the checkpoints
    before, so these are kept back to the last one with the value."""
    # Even a tip that has just been deleted counts as kept: the deletions depend on it, so pruning starts again.
    kept = set(tips)
    for address in tips:
        chain: set[Address] = set()
        channels: set[str] | None = None
        prefetch = Prefetch()
        while address not in chain and (stored := (yield from read_stored(address, prefetch if chain else None))):
            chain.add(address)
            saved = yield from stored.saved(serde)
            channels = rebuilt_channels(saved) if channels is None else channels
            channels -= {*saved["checkpoint"]["channel_values"], *stored.summary.values}
            if not channels or not saved["parent"]:
                break
            address = address.at(saved["parent"])
        kept |= chain
    return kept
