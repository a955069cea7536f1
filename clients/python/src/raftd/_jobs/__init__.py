"""Job queues and their workers."""
