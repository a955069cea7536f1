"""A worker of examples/chat, with the token and the CA that the tutorial adds for production. For Uvicorn."""

import os
from functools import partialmethod

import raftd
import store  # type: ignore[import-not-found]
from app import app  # type: ignore[import-not-found]

__all__ = ["app"]

store.client = raftd.AsyncClient(
    *os.environ["CHAT_NODES"].split(","), token=os.environ["CHAT_TOKEN"], authority=os.environ["CHAT_CA"]
)
store.queue = store.client.queue(store.queue.name)
# By default the logs of replies expire after an hour, and the cluster would not be at rest until then.
raftd.AsyncReply.start = partialmethod(raftd.AsyncReply.start, log_ttl=90.0)  # type: ignore[method-assign, assignment]
