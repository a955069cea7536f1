"""The job queue, beside NATS JetStream, BullMQ and arq, and at scale."""
