"""An artifact as stored: its bytes or text are the heap, and its other fields are in the record."""

from io import BytesIO

from google.adk.errors.input_validation_error import InputValidationError
from google.genai.types import Blob, Part

from .._base.sources import Source

REMOVED = Part(inline_data=Blob(mime_type="application/octet-stream", data=b""))
"""The version with which a session's rewind hides an artifact."""


def split(part: Part) -> tuple[str, Source]:
    """The part as JSON with empty contents, and those contents. It blocks to hash them."""
    rest = part.model_copy(deep=True)
    content = b""
    if rest.inline_data and rest.inline_data.data is not None:
        content = rest.inline_data.data
        rest.inline_data.data = b""
    elif rest.text is not None:
        content = rest.text.encode(errors="surrogatepass")
        rest.text = ""
    return rest.model_dump_json(exclude_none=True), Source(BytesIO(content), may_change=False)


def joined(rest: str, content: bytes) -> Part | None:
    """The inverse of `split`. None for a removed artifact."""
    part = Part.model_validate_json(rest)
    if part.inline_data and part.inline_data.data is not None:
        part.inline_data.data = content
    elif part.text is not None:
        part.text = content.decode(errors="surrogatepass")
    return None if part == REMOVED else part


def mime_type(part: Part) -> str | None:
    if part.inline_data is not None:
        return part.inline_data.mime_type
    if part.text is not None:
        return "text/plain"
    if part.file_data is not None:
        return None if reference(part) else part.file_data.mime_type
    raise InputValidationError("Not supported artifact type: give the part inline_data, text or file_data.")


def reference(part: Part | None) -> str | None:
    """The URI, if the part stands for another artifact."""
    uri = part.file_data.file_uri if part and part.file_data else None
    return uri if uri and uri.startswith("artifact://") else None
