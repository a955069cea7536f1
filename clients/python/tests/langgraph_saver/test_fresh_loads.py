"""Every load through the saver has all earlier acknowledged writes."""

from functools import partial
from pathlib import Path
from random import Random

from fresh_loads import Chat, check_loads, distant_cluster
from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import empty_checkpoint
from raftd.langgraph import RaftdSaver
from testbed.programs import Programs


class Thread(Chat):
    def __init__(self, url: str, name: str):
        super().__init__(url, name)
        self._create = partial(RaftdSaver, self.client)
        self._saver = self._create()
        self._config: RunnableConfig = {"configurable": {"thread_id": name, "checkpoint_ns": ""}}

    async def add(self, text: str, claim: str | None) -> None:
        saver = self._create(lease=claim) if claim else self._saver
        parent = await saver.aget_tuple(self._config)
        texts = [*(parent.checkpoint["channel_values"]["texts"] if parent else []), text]
        checkpoint = empty_checkpoint()
        checkpoint["channel_values"] = {"texts": texts}
        checkpoint["channel_versions"] = {"texts": len(texts)}
        await saver.aput(parent.config if parent else self._config, checkpoint, {}, checkpoint["channel_versions"])

    async def load(self) -> list[str]:
        checkpoint = await self._saver.aget(self._config)
        return list(checkpoint["channel_values"]["texts"]) if checkpoint else []


def test_a_thread(programs: Programs, tmp_path: Path, random: Random) -> None:
    with distant_cluster(programs, tmp_path) as urls:
        check_loads(Thread, urls, random)
