"""The parts of scripts/measure conversations."""
