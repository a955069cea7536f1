"""What the adapters for agent frameworks share: names, TTL, fencing and exclusive runs."""

from .conversation import Conversation
from .conversations import Conversations, LeaseSource, escaped, unescaped
from .forwarding import GuardedAdapter
from .user import Layout, UserData

__all__ = [
    "Conversation",
    "Conversations",
    "GuardedAdapter",
    "Layout",
    "LeaseSource",
    "UserData",
    "escaped",
    "unescaped",
]
