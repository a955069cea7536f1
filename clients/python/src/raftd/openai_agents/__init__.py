"""The OpenAI Agents SDK on raftd: RaftdSession keeps the history of one conversation."""

try:
    import agents.memory  # noqa: F401
except ImportError as error:
    raise ImportError("raftd.openai_agents needs the OpenAI Agents SDK: pip install 'raftd[openai-agents]'") from error

from ._session import RaftdSession

__all__ = ["RaftdSession"]
