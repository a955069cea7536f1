"""The checkpointer. It decides whether a thread is in a log or in legacy keys."""
