"""Threads that earlier releases have stored in keys. They are read, pruned and deleted in place."""
