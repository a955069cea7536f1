"""The fixtures of the tests of queues."""

from uuid import uuid4

import pytest
from raftd import AsyncClient, AsyncQueue
from replies import LONG


@pytest.fixture
def time_limit() -> float:
    return LONG


@pytest.fixture
def queue(client: AsyncClient) -> AsyncQueue:
    return client.queue(uuid4().hex)
