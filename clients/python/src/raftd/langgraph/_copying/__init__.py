"""LangGraph's threads and long-term memory in `copy_conversations`."""
