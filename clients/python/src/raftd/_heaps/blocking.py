"""Work on files, which the caller's thread does itself."""

from operator import call as run_blocking

from .uploads import Upload

__all__ = ["drain", "run_blocking"]


def drain(upload: Upload) -> None:
    raise TypeError(
        f"source is asynchronous ({type(upload.source).__name__}): use AsyncClient, or pass bytes, a Path, a file "
        "opened with 'rb', or an iterable of bytes"
    )
