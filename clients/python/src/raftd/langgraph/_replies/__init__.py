"""Runs a graph in a reply."""
