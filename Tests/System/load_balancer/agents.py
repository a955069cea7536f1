"""Clients that each keep a session log of their own."""

import asyncio

from .caller import Caller, Endpoint

READ_LIMIT = 1000


class Agent:
    def __init__(self, name: str, mode: str, period: float):
        self.name = name
        self.acknowledged: list[str] = []
        """The code of each entry, in order."""
        self.is_connected = asyncio.Event()
        self._mode = mode
        self._period = period

    async def run(self, endpoint: Endpoint, may_begin: asyncio.Event, is_over: asyncio.Event) -> None:
        """Calls until it is over; the call in flight is brought to its end."""
        async with endpoint.connect(self.name, self._mode) as caller:
            self.is_connected.set()
            await may_begin.wait()
            loop = asyncio.get_running_loop()
            due = loop.time() + caller.random.uniform(0, self._period)
            turn = 0
            while not await _passes(is_over, due - loop.time()):
                await self._turn(caller, turn)
                turn += 1
                due = max(loop.time(), due + self._period)

    async def _turn(self, caller: Caller, turn: int) -> None:
        await self._append(caller)
        match turn % 4:
            case 1:
                await self._read(caller)
            case 3:
                await self._tag(caller, turn)

    async def _append(self, caller: Caller) -> None:
        index = len(self.acknowledged)
        code = f"{self.name}/{index}"
        result = await caller.tool(
            "append_session_entry", session=self.name, code=code, output_heap=f"heap-{index}", idempotency_key=code
        )
        assert result["index"] == index, f"{caller.who}: entry {index} got the index {result['index']}"
        self.acknowledged.append(code)

    async def _read(self, caller: Caller) -> None:
        page = await caller.tool("list_session_snapshots", session=self.name, fields="index,code", limit=READ_LIMIT)
        found = [(entry["index"], entry["code"]) for entry in page["entries"]]
        assert found == list(enumerate(self.acknowledged)), f"{caller.who} wrote {self.acknowledged}, but reads {found}"

    async def _tag(self, caller: Caller, turn: int) -> None:
        tags = {"turn": str(turn)}
        key = f"{self.name}/tag/{turn}"
        merged = await caller.tool("merge_heap_tags", heap=self.name, tags=tags, idempotency_key=key)
        found = await caller.tool("get_heap_tags", heap=self.name)
        assert merged == found == {"tags": tags}, f"{caller.who} set {tags}, but got {merged} and reads {found}"


async def _passes(event: asyncio.Event, seconds: float) -> bool:
    """True when it came to pass within this time."""
    try:
        async with asyncio.timeout(max(0.0, seconds)):
            await event.wait()
    except TimeoutError:
        pass
    return event.is_set()
