"""Cleanup after a cancellation."""

import anyio


def shielded() -> anyio.CancelScope:
    """Within a cancelled scope of anyio, as in Starlette, every wait would be cancelled again."""
    return anyio.CancelScope(shield=True)
