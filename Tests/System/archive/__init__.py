"""Archived conversations."""
