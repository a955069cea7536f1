"""A blocking and an asyncio client that write and watch."""

import asyncio

from raftd import AsyncClient, Client, KeyChange
from testbed.recorder import Recorder

PREFIX = "load/"
SESSION = "load"
SYNC_KEY, ASYNC_KEY = KEYS = PREFIX + "sync", PREFIX + "async"
LAST_KEY = PREFIX + "end"
"""Each writer puts it when it stops."""
PAUSE_SECONDS = 0.01
TIMEOUT = 15.0


class Load(Recorder):
    """Each writer puts unique values under its key, and appends them to a common session log."""

    def __init__(self, urls: list[str]):
        super().__init__(self._write, lambda: asyncio.run(self._write_async()), self._watch)
        self._urls = urls
        self._entries: dict[int, str] = {}
        self._seen: list[list[KeyChange]] = [[], []]
        with Client(*urls) as client:
            # Watches begin here, whenever they connect.
            self._begin = client.put("begin", "")

    @property
    def progress(self) -> list[int]:
        """A count for each watch and writer. Raises their errors."""
        self.check()
        return [*map(len, self._seen), *(sum(write.name == key for write in self.acknowledged) for key in KEYS)]

    def verify(self) -> None:
        writes = sorted(self.acknowledged, key=lambda write: write.revision)
        changes = [KeyChange(write.name, write.value.encode(), write.revision) for write in writes]
        for seen in self._seen:
            assert [change for change in seen if change.key != LAST_KEY] == changes, "a watch differs"
        with Client(*self._urls) as client:
            entries = {entry.index: entry.code for entry in client.session(SESSION).entries()}
            assert entries == self._entries, "the log differs"
            for key, revision in {write.name: write.revision for write in writes}.items():
                assert (found := client.get(key)) and found.revision == revision, f"{key} differs"

    def _write(self) -> None:
        with Client(*self._urls, timeout=TIMEOUT) as client:
            while not self.stopping.wait(PAUSE_SECONDS):
                code = f"sync {len(self.acknowledged)}"
                self.record(SYNC_KEY, self.clock(), value=code, revision=client.put(SYNC_KEY, code))
                self._entries[client.session(SESSION).append(code, "heap")] = code
            client.put(LAST_KEY, "")

    async def _write_async(self) -> None:
        async with AsyncClient(*self._urls, timeout=TIMEOUT) as client, asyncio.TaskGroup() as group:
            group.create_task(self._watch_async(client))
            while not self.stopping.is_set():
                code = f"async {len(self.acknowledged)}"
                self.record(ASYNC_KEY, self.clock(), value=code, revision=await client.put(ASYNC_KEY, code))
                self._entries[await client.session(SESSION).append(code, "heap")] = code
                await asyncio.sleep(PAUSE_SECONDS)
            await client.put(LAST_KEY, "")

    def _watch(self) -> None:
        with Client(*self._urls, timeout=TIMEOUT) as client, client.watch(PREFIX, from_revision=self._begin) as changes:
            while not _is_complete(self._seen[0]):
                self._seen[0].append(next(changes))

    async def _watch_async(self, client: AsyncClient) -> None:
        async with client.watch(PREFIX, from_revision=self._begin) as changes:
            while not _is_complete(self._seen[1]):
                self._seen[1].append(await anext(changes))


def _is_complete(seen: list[KeyChange]) -> bool:
    return sum(change.key == LAST_KEY for change in seen) == len(KEYS)
