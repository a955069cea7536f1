"""The parts of scripts/prove torture."""
