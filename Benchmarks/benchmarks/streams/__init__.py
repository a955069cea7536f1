"""Streamed replies on raftd, Redis Streams and NATS JetStream."""
