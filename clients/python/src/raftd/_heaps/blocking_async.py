"""Work on files, which must not hold up the event loop."""

from asyncio import to_thread as run_blocking

from .._base.sources import PIECE_SIZE
from .uploads import Upload

__all__ = ["drain", "run_blocking"]


async def drain(upload: Upload) -> None:
    """Copies an asynchronous source."""
    upload.begin_awaiting()
    # `read` comes first, since such a stream iterates by lines.
    if hasattr(upload.source, "read"):
        while (piece := await upload.source.read(PIECE_SIZE)) != b"":
            await run_blocking(upload.add, piece)
    else:
        async for piece in upload.source:
            await run_blocking(upload.add, piece)
