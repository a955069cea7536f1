"""Continuous backup and undo."""
