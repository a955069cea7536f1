"""Empty stores of each kind, as URLs."""

from functools import partial
from itertools import count

import pytest
from agent_sdks import harness
from raftd import Client, copy_conversations
from testbed import databases
from testbed.packages import require

NUMBERS = count()
client = harness.client


@pytest.fixture(scope="module")
def postgres():
    require("benchmarks")
    with databases.postgres() as url:
        yield url


@pytest.fixture
def urls(node):
    """One node, without the data of other tests."""
    with Client(node.url, timeout=50) as client:
        for prefix in ("langgraph/", "adk/", "openai/"):
            client.delete_sessions(prefix)
            client.delete_prefix(prefix)
    return [node.url]


@pytest.fixture
def new_store(request, tmp_path, cleanup):
    def make(kind):
        name = f"store{next(NUMBERS)}"
        if kind == "sqlite":
            return f"sqlite:///{tmp_path}/{name}.db"
        if kind == "redis":
            require("benchmarks")
            return cleanup.enter_context(databases.redis())
        server = request.getfixturevalue("postgres")
        from psycopg import connect

        with connect(server, autocommit=True) as connection:
            connection.execute(f"CREATE DATABASE {name}")
        return server.removesuffix("postgres") + name

    return make


@pytest.fixture
def copy(tmp_path):
    return partial(copy_conversations, journal=tmp_path / "journal.db")
