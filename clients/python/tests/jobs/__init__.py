"""The job queue: its calls, its decisions, and a judge of its rules under faults."""
