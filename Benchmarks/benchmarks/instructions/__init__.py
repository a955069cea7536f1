"""The parts of scripts/measure instructions."""
