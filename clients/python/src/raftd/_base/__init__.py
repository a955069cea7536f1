"""What every other folder needs: errors, JSON, the clock, local files and background work."""
