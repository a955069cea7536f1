"""Records the data directories of old releases: see README.md."""
