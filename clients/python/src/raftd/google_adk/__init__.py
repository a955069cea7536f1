"""Google's Agent Development Kit on raftd: services that store its sessions, artifacts and memories."""

try:
    import google.adk  # noqa: F401
except ImportError as error:
    raise ImportError("raftd.google_adk needs Google's ADK: pip install 'raftd[google-adk]'") from error

from ._artifacts import RaftdArtifactService
from ._memory import RaftdMemoryService
from ._service import RaftdSessionService
from ._streaming import stream_reply
from ._uri import artifact_service_from_uri, memory_service_from_uri, service_from_uri

__all__ = [
    "RaftdArtifactService",
    "RaftdMemoryService",
    "RaftdSessionService",
    "artifact_service_from_uri",
    "memory_service_from_uri",
    "service_from_uri",
    "stream_reply",
]
