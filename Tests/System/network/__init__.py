"""Slow links and leader placement."""
