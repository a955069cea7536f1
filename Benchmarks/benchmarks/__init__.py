"""The commands of scripts/measure."""
