"""The types and decisions of job queues, without I/O."""
