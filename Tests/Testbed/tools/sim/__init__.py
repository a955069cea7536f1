"""The parts of scripts/prove sim."""
