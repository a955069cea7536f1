"""Session logs: reads, atomic writes, followers and writers."""
