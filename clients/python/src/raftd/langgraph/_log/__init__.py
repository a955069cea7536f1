"""Threads as session logs. `entries` describes the format, and docs/internals/clients.md the reasons."""
