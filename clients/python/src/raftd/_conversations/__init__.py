"""What the adapters for agent frameworks share: names, TTL, fencing and exclusive runs."""

from .conversation import Conversation
from .conversations import Conversations, LeaseSource, escaped, unescaped

__all__ = ["Conversation", "Conversations", "LeaseSource", "escaped", "unescaped"]
