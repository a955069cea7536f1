"""The parts of scripts/measure network."""
