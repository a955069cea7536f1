"""The one error of the generator."""


class SourceMismatch(Exception):
    """The code no longer has what the generator expects. The message says what to edit."""
