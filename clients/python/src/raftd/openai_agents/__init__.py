"""The OpenAI Agents SDK on raftd: RaftdSession keeps the history of one conversation."""

try:
    import agents.memory  # noqa: F401
except ImportError as error:
    raise ImportError("raftd.openai_agents needs the OpenAI Agents SDK: pip install 'raftd[openai-agents]'") from error

from ._decisions import decide
from ._paused import PendingApproval, load_paused, pending_approvals, save_paused
from ._session import RaftdSession
from ._streaming import resume_reply, stream_reply

__all__ = [
    "RaftdSession",
    "stream_reply",
    "decide",
    "resume_reply",
    "save_paused",
    "load_paused",
    "pending_approvals",
    "PendingApproval",
]
