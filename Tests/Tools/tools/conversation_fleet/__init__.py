"""The parts of scripts/prove/conversation-fleet."""
