"""Loads that check that every acknowledged write is kept."""
