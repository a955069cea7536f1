"""A checkpoint as it is serialized, in a log or in legacy keys."""

from typing import TypedDict

from langgraph.checkpoint.base import Checkpoint, CheckpointMetadata


class SavedCheckpoint(TypedDict):
    """The content of a state. It lacks the shared values, and the metadata if the summary has them."""

    checkpoint: Checkpoint
    metadata: CheckpointMetadata
    parent: str | None


def rebuilt_channels(saved: SavedCheckpoint) -> set[str]:
    """The delta channels that were written to, and whose value is not in this checkpoint."""
    checkpoint = saved["checkpoint"]
    counted = set(saved["metadata"].get("counters_since_delta_snapshot") or ())
    return (counted & checkpoint["channel_versions"].keys()) - checkpoint["channel_values"].keys()
