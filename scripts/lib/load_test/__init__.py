"""The body of scripts/loadtest."""
