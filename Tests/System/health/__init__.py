"""The health status and alerts."""
