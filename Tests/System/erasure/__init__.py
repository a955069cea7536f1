"""Purges."""
