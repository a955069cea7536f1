"""The format and the decisions of job queues, without I/O. `_operations/jobs.py` has their writes."""
