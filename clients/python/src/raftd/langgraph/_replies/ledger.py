"""Records which replies of a thread have paused. A thread that was deleted and begun again looks like a new one, so the
record outlives the thread, and holds only hashes of its id and of theirs."""

from contextlib import suppress
from hashlib import sha256

from ..._adapters.conversations.run import Run
from ..._base.errors import Forbidden, InvalidRequest, Unauthorized, WrongAddress
from ..._logs.operations import Log
from ..._logs.writes import Message, Write
from ..._replies import layout as replies
from .._common.keys import LOGS_PREFIX, encoded

TTL_SECONDS = 90 * 86400.0
"""From the thread's last pause."""
REJECTIONS = (Forbidden, InvalidRequest, Unauthorized, WrongAddress)
"""The token or a proxy may allow this thread alone."""


class Ledger:
    """It has the name and the state of a reply's log, so that the clients of all releases omit it from listings."""

    def __init__(self, run: Run, thread: str):
        self._transport = run._transport
        self._chat = run._log.chat.name
        prefix, is_thread, _ = self._chat.rpartition(replies.pointer_log(encoded(thread)))
        name = replies.log_name((prefix if is_thread else LOGS_PREFIX) + "@pauses", self._hash(""))
        self._log = Log(self._transport.cluster, name)

    async def add(self, reply: str) -> None:
        state = replies.initial_state(False, TTL_SECONDS, TTL_SECONDS)
        write = Write(append=[Message(self._hash(reply))], set=state, ttl=TTL_SECONDS)
        # If it is rejected, `has` fails too.
        with suppress(*REJECTIONS):
            await self._transport.run(self._log.write(write, must_exist=False))

    async def has(self, reply: str) -> bool:
        """Raises one of REJECTIONS if the client may not read it."""
        return self._hash(reply) in [each.data for each in (await self._transport.run(self._log.read())).entries]

    def _hash(self, reply: str) -> str:
        return sha256(f"{self._chat}/{reply}".encode(errors="surrogatepass")).hexdigest()
