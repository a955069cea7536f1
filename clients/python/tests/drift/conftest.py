"""The settings of the adapters' own tests."""

from agent_sdks.conftest import claude_home  # noqa: F401
