"""The parts of scripts/prove/package."""
