"""The adapters for agent frameworks. scripts/prove/agent-sdks installs the frameworks and runs these."""
