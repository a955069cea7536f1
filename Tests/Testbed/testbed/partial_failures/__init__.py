"""Machines that half work, and probes that show which nodes still serve."""
