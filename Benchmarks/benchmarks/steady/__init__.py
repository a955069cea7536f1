"""The parts of scripts/measure steady."""
