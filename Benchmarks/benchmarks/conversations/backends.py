"""The session backends that are compared."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

from agents.extensions.memory import RedisSession, SQLAlchemySession
from raftd import AsyncClient
from raftd.openai_agents import RaftdSession
from redis.asyncio import Redis  # type: ignore[import-not-found, unused-ignore]
from sqlalchemy import text  # type: ignore[import-not-found, unused-ignore]
from sqlalchemy.ext.asyncio import create_async_engine  # type: ignore[import-not-found, unused-ignore]


async def _nothing() -> None:
    pass


@dataclass(frozen=True)
class Backend:
    name: str
    session: Callable[[str], Any]
    """Makes the SDK's session with this id. All sessions share one pool of connections."""
    settle: Callable[[], Awaitable[None]] = _nothing
    """Does the maintenance that a server in steady use would have done by itself."""


@asynccontextmanager
async def on_raftd(name: str, url: str) -> AsyncIterator[Backend]:
    async with AsyncClient(url) as client:
        yield Backend(name, lambda session_id: RaftdSession(client, session_id))


@asynccontextmanager
async def on_postgres(url: str, workers: int) -> AsyncIterator[Backend]:
    """Each worker has a connection, and no session's compiled statements are evicted from the cache."""
    address = url.replace("postgresql:", "postgresql+asyncpg:")
    engine = create_async_engine(address, pool_size=workers, query_cache_size=100_000)

    async def analyze() -> None:
        async with engine.begin() as connection:
            await connection.execute(text("ANALYZE"))

    try:
        await SQLAlchemySession("schema", engine=engine, create_tables=True).get_items()
        assert engine.dialect.server_version_info
        name = f"PostgreSQL {engine.dialect.server_version_info[0]}"
        yield Backend(name, lambda session_id: SQLAlchemySession(session_id, engine=engine), analyze)
    finally:
        await engine.dispose()


@asynccontextmanager
async def on_redis(url: str) -> AsyncIterator[Backend]:
    async with Redis.from_url(url) as client:
        version = (await client.info("server"))["redis_version"]
        yield Backend(f"Redis {version}", lambda session_id: RedisSession(session_id, redis_client=client))
