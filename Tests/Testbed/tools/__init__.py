"""The commands of scripts/prove."""
