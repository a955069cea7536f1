"""Long-term memory for LangGraph."""
