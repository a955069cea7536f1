"""The parts of scripts/measure peers."""
