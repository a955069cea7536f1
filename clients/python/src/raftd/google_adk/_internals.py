"""All that the adapter uses of ADK beyond its public API, except the hooks that `Callbacks` overrides and checks."""

from google.adk.sessions import Session


def always_needs_confirmation(tool: object) -> bool:
    """False if that depends on the call. ADK's public check needs the context of a run."""
    return getattr(tool, "_require_confirmation", None) is True


def marker_of(session: Session) -> str | None:
    """ADK's own backends keep their revision there, and its BufferedSessionService copies it."""
    return getattr(session, "_storage_update_marker", None)


def set_marker(session: Session, marker: str | None) -> None:
    session._storage_update_marker = marker
