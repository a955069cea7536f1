"""Replies: the answers of a conversation, streamed through logs of their own."""
