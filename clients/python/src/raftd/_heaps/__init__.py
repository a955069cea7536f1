"""Heaps: their contents and tags."""
