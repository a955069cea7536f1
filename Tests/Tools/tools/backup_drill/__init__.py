"""The parts of scripts/prove/backup-drill."""
