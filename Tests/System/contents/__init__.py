"""The contents of heaps."""
