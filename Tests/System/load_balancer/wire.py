"""Observes the HTTP requests of an SDK client."""

import asyncio
import math
import time
from dataclasses import dataclass
from typing import Any

from mcp.shared._httpx_utils import create_mcp_http_client
from mcp.shared.exceptions import MCPError


@dataclass
class StreamRequest:
    """A GET, with which the SDK opens or resumes a session's stream."""

    sent: float
    node: str | None = None
    ended: float = math.inf
    """When the SDK sent the next one, or gave up."""


class Wire:
    def __init__(self) -> None:
        self.http = create_mcp_http_client()
        self.http.event_hooks = {"request": [self._sent], "response": [self._seen]}
        self.status: int | None = None
        """The status of the last answer since `forget`."""
        self.node: str | None = None
        """The node that gave it, or was asked last."""
        self.stream_node: str | None = None
        """The node that gave the last stream."""
        self.stream_requests: list[StreamRequest] = []
        self.has_stream = asyncio.Event()
        """Set once the first stream is established."""
        self.has_given_up = False
        """The SDK requests no further stream."""
        self.is_closing = False
        self.not_found: list[str] = []
        """Answers 404: a session that is gone."""

    def forget(self) -> None:
        self.status = self.node = None

    async def _sent(self, request: Any) -> None:
        if request.method != "GET":
            return
        if self.stream_requests:
            self.stream_requests[-1].ended = time.monotonic()
        elif task := asyncio.current_task():
            # One task of the SDK sends all of them.
            task.add_done_callback(self._stream_task_ended)
        self.stream_requests.append(StreamRequest(time.monotonic()))

    def _stream_task_ended(self, _: asyncio.Task) -> None:
        if not self.is_closing:
            self.has_given_up = True
            self.stream_requests[-1].ended = time.monotonic()

    async def _seen(self, response: Any) -> None:
        node = response.headers.get("x-raftd-node", "").split(", ")[-1]
        if response.status_code == 404:
            self.not_found.append(f"{response.request.method} {response.request.url} was answered 404 by {node}")
        if response.headers.get("content-type", "").startswith("text/event-stream"):
            self.stream_node = node
            self.has_stream.set()
        if response.request.method == "GET":
            self.stream_requests[-1].node = node
        # The streams of GET come and go beside the calls.
        if response.request.method == "POST":
            self.status, self.node = response.status_code, node


def kind_of(error: Exception, wire: Wire) -> str:
    """The failure in a few words. Only for a call that may be repeated."""
    data = error.error.data if isinstance(error, MCPError) else None
    code = data.get("code") if isinstance(data, dict) else None
    if code is not None or wire.status is not None and wire.status >= 400:
        return f"HTTP {wire.status}" + (f" {code}" if code else "")
    if isinstance(error, TimeoutError) or isinstance(error, MCPError) and error.error.code == -32001:
        return "timed out"
    return "connection broken"
