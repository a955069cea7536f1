"""The parts of scripts/prove/conversation-fleet and scripts/measure/conversations."""
