"""The parts of scripts/prove month."""
