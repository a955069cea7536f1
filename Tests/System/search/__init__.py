"""The search across conversations."""
