"""Google's Agent Development Kit on raftd: RaftdSessionService keeps sessions, and RaftdArtifactService files."""

try:
    import google.adk  # noqa: F401
except ImportError as error:
    raise ImportError("raftd.google_adk needs Google's ADK: pip install 'raftd[google-adk]'") from error

from ._artifacts import RaftdArtifactService
from ._service import RaftdSessionService
from ._streaming import stream_reply
from ._uri import artifact_service_from_uri, service_from_uri

__all__ = [
    "RaftdArtifactService",
    "RaftdSessionService",
    "artifact_service_from_uri",
    "service_from_uri",
    "stream_reply",
]
