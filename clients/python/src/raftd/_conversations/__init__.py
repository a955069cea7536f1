"""What the adapters for agent frameworks share: names, TTL, fencing and exclusive runs."""

from .conversation import Conversation
from .conversations import Conversations, LeaseSource, escaped, unescaped
from .forwarding import not_forwarded
from .user import Layout, UserData

__all__ = [
    "Conversation",
    "Conversations",
    "Layout",
    "LeaseSource",
    "UserData",
    "escaped",
    "not_forwarded",
    "unescaped",
]
