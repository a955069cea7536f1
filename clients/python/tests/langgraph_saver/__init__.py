"""The checkpointer and the store for LangGraph."""
