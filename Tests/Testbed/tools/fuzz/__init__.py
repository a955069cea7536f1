"""The parts of scripts/prove fuzz."""
