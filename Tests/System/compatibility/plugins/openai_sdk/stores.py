"""RaftdSession behind the constructors of the stores that the SDK's tests use."""

import os
from copy import copy
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock
from uuid import NAMESPACE_URL, uuid4, uuid5

from raftd import AsyncClient, Client
from raftd.openai_agents import RaftdSession

URL = os.environ["RAFTD_TEST_URL"]
CLIENT = AsyncClient(URL, timeout=50)
BLOCKING = Client(URL, timeout=50)
users: set[str] = set()
"""The tests that have created a store."""


class AsSQLite(RaftdSession):
    """Sessions with the same database file share their logs."""

    def __init__(self, session_id: str, db_path: str | Path = ":memory:", session_settings: Any = None):
        database = uuid4() if db_path == ":memory:" else uuid5(NAMESPACE_URL, str(db_path))
        super().__init__(CLIENT, session_id, prefix=f"{database}/", session_settings=session_settings)
        users.add(os.environ["PYTEST_CURRENT_TEST"].rpartition(" ")[0])

    @property
    def _is_customized(self) -> bool:
        """A patched method turns off the adapter's hooks. Some tests count reads with a mock that changes nothing."""
        unspied = copy(self)
        spy = vars(self).get("get_items")
        if isinstance(spy, AsyncMock) and spy._mock_wraps is not None:
            del unspied.get_items
        return super(AsSQLite, unspied)._is_customized


class AsList(AsSQLite):
    def __init__(self, session_id: str = "test", history: list[Any] | None = None):
        super().__init__(session_id)
        # Some tests resume a run without starting it, which needs the log to exist.
        BLOCKING.session(self.name).replace(history or [])

    async def get_items(self, limit: int | None = None) -> list[Any]:
        """The list has no private hooks. Overriding a method turns off those of the adapter."""
        return await super().get_items(limit)

    @property
    def saved_items(self) -> list[Any]:
        return [entry.data for entry in BLOCKING.session(self.name).entries()]
