"""What a thread remembers of its pauses, in the state of `THREAD/@raftd/replies/@approvals`. Only its job writes it.

- `withdrawn`: hashes of the ids for which `resume` returns None, since a question came first.
- `shown`: those of the last pause, which a stopped run may have left.
- `step`: the id of the `checkpoint` at which the thread last paused or continued, and the number of `runs` that
  continued from there without pausing again. A checkpoint does not show whether a stopped run had begun a tool.

The log has the name and the state of a reply, so all clients omit it from listings, and delete it with the thread."""

import re
from collections.abc import Iterable
from hashlib import sha256
from typing import Any

from ..._core.claims import Lease
from ..._core.transport_async import AsyncTransport
from ..._logs.operations import Log
from ..._logs.writes import Write, delete
from ..._replies import layout as replies

TTL_SECONDS = 90 * 86400.0
"""From the thread's last pause."""
MAX_WITHDRAWN = 1000
NUMBERED = re.compile(r"^([0-9a-f]{32})-\d+$")
"""The id of a later interrupt of the same task, in older releases of LangGraph."""


class Pauses:
    def __init__(self, transport: AsyncTransport, pointer: str):
        self._transport = transport
        self._pointer = Log(transport.cluster, pointer)
        self._log = Log(transport.cluster, f"{pointer}/@approvals")

    async def is_withdrawn(self, id: str) -> bool:
        return _hash(id) in (await self._read()).get("withdrawn", [])

    async def runs_since_pause(self, checkpoint: str) -> int | None:
        """None if no reply has paused or continued there."""
        return _runs(await self._read(), checkpoint)

    async def note_question(self, ids: Iterable[str], lease: Lease) -> None:
        """Withdraws the pauses with these ids, and the last one that a reply has shown."""
        state = await self._read()
        stored = state.get("withdrawn", [])
        if new := sorted({*map(_hash, ids), *state.get("shown", [])} - {*stored}):
            await self._set({"withdrawn": [*stored, *new][-MAX_WITHDRAWN:]}, lease)

    async def note_continuation(self, checkpoint: str, lease: Lease) -> None:
        runs = (await self.runs_since_pause(checkpoint) or 0) + 1
        await self._set({"step": {"checkpoint": checkpoint, "runs": runs}}, lease)

    async def note_pause(self, ids: Iterable[str], checkpoint: str | None, lease: Lease) -> None:
        """These ids are valid, even if they were withdrawn before. `checkpoint` is None if the graph has not run."""
        state, valid = await self._read(), {*map(_hash, ids)}
        changes: dict[str, Any] = {"shown": sorted(valid)}
        if not valid.isdisjoint(stored := state.get("withdrawn", [])):
            changes["withdrawn"] = [each for each in stored if each not in valid]
        if checkpoint:
            changes["step"] = {"checkpoint": checkpoint, "runs": (_runs(state, checkpoint) or 1) - 1}
        await self._set(changes, lease)

    async def _read(self) -> dict[str, Any]:
        info = await self._transport.run(self._log.info())
        return (info and info.state) or {}

    async def _set(self, state: dict[str, Any], lease: Lease) -> None:
        write = Write(set=state | replies.initial_state(False, TTL_SECONDS, TTL_SECONDS), ttl=TTL_SECONDS)
        await self._transport.run(self._log.write(write, lease=lease, must_exist=False))
        # Afterwards, so that the log does not outlive a concurrent erasure.
        if await self._transport.run(self._pointer.info()) is None:
            await self._transport.call(delete(self._log.name, None))


def _runs(state: dict[str, Any], checkpoint: str) -> int | None:
    step = state.get("step", {})
    return int(step["runs"]) if step.get("checkpoint") == checkpoint else None


def _hash(id: str) -> str:
    return sha256(NUMBERED.sub(r"\1", id).encode(errors="surrogatepass")).hexdigest()[:16]
