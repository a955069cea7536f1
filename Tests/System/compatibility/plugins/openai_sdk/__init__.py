"""The OpenAI Agents SDK's own tests, run against RaftdSession."""
