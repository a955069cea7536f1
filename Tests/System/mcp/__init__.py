"""MCP without third-party clients."""
