"""The parts of scripts/prove/proxy."""
