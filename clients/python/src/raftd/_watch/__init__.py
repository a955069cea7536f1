"""Watches and feeds of changes."""
