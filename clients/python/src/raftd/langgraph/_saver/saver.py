"""The checkpointer as LangGraph calls it. Each method carries out steps that another file describes."""

from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from langchain_core.runnables import RunnableConfig, ensure_config
from langgraph.checkpoint.base import (
    BaseCheckpointSaver,
    ChannelVersions,
    Checkpoint,
    CheckpointMetadata,
    CheckpointTuple,
    get_checkpoint_metadata,
)
from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.store.base import TTLConfig

from ... import AsyncClient, Client, Conflict, Lease, LeaseLost, NotFound, RaftdError
from ..._adapters.fence import Fence
from ..._core.cluster import Cluster
from ..._core.steps import Steps
from .._common.internals import is_read_for_resume
from .._common.keys import LOGS_PREFIX, Address
from .._common.runner import Runner
from .._common.steps import PART_SIZE
from .._common.sweeper import Sweeper, seconds
from .._common.versions import next_version
from .._legacy_keys.deleting import checkpoints_of_run
from .._legacy_keys.migration import delete_if_empty, migrate, threads_on_keys
from .._log.codec import Codec
from .._log.ownership import thread_info
from .._log.sizes import Sizes
from .guarding import GUARD, RunGuard, guarded_settings
from .layouts import Layouts
from .listing import Listing
from .results import has_result, note_checkpoint, note_task
from .threads import Threads, sweep
from .user import UserThreads

if TYPE_CHECKING:
    from langgraph.checkpoint.base import DeltaChannelHistory


class RaftdSaver(BaseCheckpointSaver[str]):
    """A checkpointer that stores threads in raftd, for both `invoke` and `ainvoke`.

    `lease` is a Lease, its `claim`, or a function that returns either for a thread id. Every write and deletion depends
    on it, and raises LeaseLost once it is lost or the function returns None. Reads and expiry need no lease.

    A write raises Conflict if another run has written to the thread since this one read it. Outside a graph, `put`
    raises it unless the parent is the newest checkpoint or the `source` is "fork". With `exclusive=False`, concurrent
    runs fork the thread instead, and the last write decides which branch continues.

    With `ttl`, a thread expires `default_ttl` minutes after its last write or, with `refresh_on_read`, its last read.
    Reads then omit it, unless `omit_expired` is False. `sweep_ttl` deletes expired threads. It runs automatically every
    `sweep_interval_minutes`, by default every `default_ttl` or hour, whichever is shorter, and never with None.

    `part_size` is the size of one write in bytes, at most the nodes' `--max-value-size`. A larger value takes several.
    The saver adapts to `--max-append-size` by itself.

    Each thread is a session log. One that an earlier release has stored in keys is migrated by its first write."""

    def __init__(
        self,
        client: Client | AsyncClient,
        *,
        lease: Lease | str | Callable[[str], Lease | str | None] | None = None,
        exclusive: bool = True,
        ttl: TTLConfig | None = None,
        serde: SerializerProtocol | None = None,
        part_size: int = PART_SIZE,
    ):
        super().__init__(serde=serde)
        if part_size < 1:
            raise ValueError(f"part_size must be more than 0 bytes, not {part_size}")
        ttl = ttl or {}
        lifetime = seconds("default_ttl", ttl.get("default_ttl"))
        sizes = Sizes(part_size)
        self._runner = Runner(client)
        self._lease = lease
        self._sweeper = Sweeper(self._runner, ttl, partial(sweep, part_size))
        self._threads = Threads(
            self._runner.cluster.access,
            Layouts(sizes, omits_expired=lifetime is not None and ttl.get("omit_expired", True)),
            sizes,
            exclusive,
            lifetime,
            self._sweeper.interval,
            reads_renew=ttl.get("refresh_on_read", False),
        )

    def get_next_version(self, current: str | None, channel: None = None) -> str:
        return next_version(current)

    def user(self, user_id: str, *, prefix: str = LOGS_PREFIX) -> UserThreads:
        """Lists and deletes the threads whose id begins with `user_id` and a slash. `prefix` is that of
        `thread_replies`."""
        return UserThreads(self._runner, self._threads, self.serde, user_id, prefix)

    # Read

    def get_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        return self._runner.run(self._get_tuple(config))

    async def aget_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        return await self._runner.arun(self._get_tuple(config))

    def list(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> Iterator[CheckpointTuple]:
        """Iterates over the checkpoints whose metadata match `filter`, newest first. It reads a thread from its end, as
        far as needed. Without a config, threads are merged by their writers' clocks."""
        search = Listing(self._threads.layouts, self.serde, config, filter, before, limit)
        while found := self._runner.run(search.next()):
            yield found

    async def alist(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> AsyncIterator[CheckpointTuple]:
        """The async version of `list`."""
        search = Listing(self._threads.layouts, self.serde, config, filter, before, limit)
        while found := await self._runner.arun(search.next()):
            yield found

    def get_delta_channel_history(
        self, *, config: RunnableConfig, channels: Sequence[str]
    ) -> Mapping[str, "DeltaChannelHistory"]:
        return self._runner.run(self._threads.history(self.serde, config, channels))

    async def aget_delta_channel_history(
        self, *, config: RunnableConfig, channels: Sequence[str]
    ) -> Mapping[str, "DeltaChannelHistory"]:
        return await self._runner.arun(self._threads.history(self.serde, config, channels))

    # Write

    def put(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        lease = self._begin_write(config)
        metadata = get_checkpoint_metadata(config, metadata)
        steps = self._threads.put(self.serde, lease, config, checkpoint, metadata, new_versions)
        stored = self._runner.run(steps, lease)
        note_checkpoint(lease, stored)
        return stored

    async def aput(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        lease = self._begin_write(config)
        metadata = get_checkpoint_metadata(config, metadata)
        steps = self._threads.put(self.serde, lease, config, checkpoint, metadata, new_versions)
        stored = await self._runner.arun(steps, lease)
        note_checkpoint(lease, stored)
        return stored

    def put_writes(
        self, config: RunnableConfig, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        lease = self._begin_write(config)
        self._runner.run(self._threads.put_writes(self.serde, lease, config, writes, task_id, task_path), lease)
        note_task(lease, config, task_id, writes)

    async def aput_writes(
        self, config: RunnableConfig, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        lease = self._begin_write(config)
        await self._runner.arun(self._threads.put_writes(self.serde, lease, config, writes, task_id, task_path), lease)
        note_task(lease, config, task_id, writes)

    def copy_thread(self, source_thread_id: str, target_thread_id: str) -> None:
        target = str(target_thread_id)
        self._runner.run(self._threads.copy(self.serde, str(source_thread_id), target), self._lease_of(target))

    async def acopy_thread(self, source_thread_id: str, target_thread_id: str) -> None:
        target = str(target_thread_id)
        await self._runner.arun(self._threads.copy(self.serde, str(source_thread_id), target), self._lease_of(target))

    # Delete

    def delete_thread(self, thread_id: str) -> None:
        self._runner.run(self._threads.delete(str(thread_id)), self._lease_of(str(thread_id)))

    async def adelete_thread(self, thread_id: str) -> None:
        await self._runner.arun(self._threads.delete(str(thread_id)), self._lease_of(str(thread_id)))

    def delete_for_runs(self, run_ids: Sequence[str]) -> None:
        for run in _names(run_ids):
            for thread, addresses in self._runner.run(checkpoints_of_run(run)).items():
                self._runner.run(self._threads.delete_run(self.serde, run, thread, addresses), self._lease_of(thread))

    async def adelete_for_runs(self, run_ids: Sequence[str]) -> None:
        for run in _names(run_ids):
            for thread, addresses in (await self._runner.arun(checkpoints_of_run(run))).items():
                steps = self._threads.delete_run(self.serde, run, thread, addresses)
                await self._runner.arun(steps, self._lease_of(thread))

    def prune(self, thread_ids: Sequence[str], *, strategy: str = "keep_latest") -> None:
        for thread in _names(thread_ids):
            self._runner.run(self._pruning(thread, strategy), self._lease_of(thread))

    async def aprune(self, thread_ids: Sequence[str], *, strategy: str = "keep_latest") -> None:
        for thread in _names(thread_ids):
            await self._runner.arun(self._pruning(thread, strategy), self._lease_of(thread))

    def sweep_ttl(self) -> int:
        """Deletes the threads that have expired by this machine's clock, and returns how many."""
        return self._sweeper.sweep()

    async def asweep_ttl(self) -> int:
        """The async version of `sweep_ttl`."""
        return await self._sweeper.asweep()

    # Migrate

    def migrate(self, thread_ids: Sequence[str] | None = None) -> int:
        """Moves all threads on keys into logs, or only these, without waiting for their next write. Returns how many it
        has moved. It can be repeated, and graphs may run meanwhile. It cannot be undone."""
        threads = self._runner.run(self._begin_migration(thread_ids))
        failures: dict[str, RaftdError] = {}
        for thread in threads:
            self._runner.run(self._migrate(thread, failures), self._lease_of(thread))
        return _migrated(threads, failures)

    async def amigrate(self, thread_ids: Sequence[str] | None = None) -> int:
        """The async version of `migrate`."""
        threads = await self._runner.arun(self._begin_migration(thread_ids))
        failures: dict[str, RaftdError] = {}
        for thread in threads:
            await self._runner.arun(self._migrate(thread, failures), self._lease_of(thread))
        return _migrated(threads, failures)

    # What the methods share

    def _get_tuple(self, config: RunnableConfig) -> Steps[CheckpointTuple | None]:
        self._sweeper.start()
        read = partial(self._threads.get, self.serde)
        if settings := guarded_settings(config):
            guard: RunGuard = settings[GUARD]
            return (yield from guard.load(config, settings, read))
        # LangGraph would start the graph with an empty state, and a rejected write would not stop its nodes.
        address = Address.of_config(config)
        if (saved := (yield from read(config))) is None and not address.namespace and is_read_for_resume():
            raise nothing_to_resume(address.thread)
        return saved

    def _begin_write(self, config: RunnableConfig) -> Lease | str | None:
        self._sweeper.start()
        guard: RunGuard | None = (guarded_settings(config) or {}).get(GUARD)
        if self._lease is None and guard and self._runner.cluster.has_access_of(guard.cluster):
            return guard.lease
        return self._lease_of(Address.of_config(config).thread)

    def _pruning(self, thread: str, strategy: str) -> Steps[None]:
        if strategy not in ("keep_latest", "delete"):
            raise ValueError(f"unknown pruning strategy {strategy!r}: use keep_latest or delete")
        return self._threads.delete(thread) if strategy == "delete" else self._threads.prune(self.serde, thread)

    def _begin_migration(self, thread_ids: Sequence[str] | None) -> Steps[Sequence[str]]:
        chosen = None if thread_ids is None else [*_names(thread_ids)]
        # It raises Forbidden before anything is changed, if the token lacks the rule for logs.
        yield from thread_info(chosen[0] if chosen else "probe")
        return (yield from threads_on_keys(chosen))

    def _migrate(self, thread: str, failures: dict[str, RaftdError]) -> Steps[None]:
        """A thread that is busy or incomplete does not hold up the others."""
        try:
            yield from migrate(thread, Codec(self.serde), self._threads.sizes)
            yield from delete_if_empty(thread, self._threads.sizes.part)
        except (Conflict, NotFound) as error:
            failures[thread] = error

    def _lease_of(self, thread: str) -> Lease | str | None:
        if self._lease is None:
            return None
        lease = self._lease(thread) if callable(self._lease) else self._lease
        if lease is None:
            raise LeaseLost(f"thread {thread}: the lease= function returned no lease for it. Acquire one first.")
        if not isinstance(lease, Lease | str):
            raise TypeError(f"lease= needs the Lease from `with client.lease(…) as lease`, not {type(lease).__name__}")
        return lease


class AsyncRaftdSaver(RaftdSaver):
    """An alias of RaftdSaver."""


def fence_of_graph(cluster: Cluster) -> Fence | None:
    """For the files of the calling node, if its saver has a Lease that this process holds. Nothing shows whether the
    run of any other lease has finished."""
    settings = ensure_config()["configurable"]
    saver = next((each for each in settings.values() if isinstance(each, RaftdSaver)), None)
    has_own_fence = GUARD in settings and settings[GUARD].lease
    if saver is None or has_own_fence or not cluster.has_access_of(saver._runner.cluster):
        return None
    try:
        lease = saver._lease_of(str(settings["thread_id"]))
    except Exception:
        # The lease= function need not work for the background work of a finished run.
        return None
    if not isinstance(lease, Lease) or lease._is_elsewhere:
        return None
    return Fence(lease, cluster, follows_holder=True, has_finished=partial(has_result, lease, settings))


def nothing_to_resume(thread: str) -> NotFound:
    return NotFound(
        f"thread {thread}: the checkpoint to resume does not exist, or was deleted or has expired. Nothing was "
        "changed: start a new run."
    )


def _names(ids: Sequence[str]) -> Iterator[str]:
    """Raises TypeError for a single id, each letter of which would name something to delete."""
    if isinstance(ids, str):
        raise TypeError(f"pass a list of ids, such as [{ids!r}]")
    return map(str, ids)


def _migrated(threads: Sequence[str], failures: Mapping[str, RaftdError]) -> int:
    if failures:
        first = next(iter(failures.values()))
        raise RaftdError(
            f"{len(failures)} of {len(threads)} threads were not migrated: {', '.join([*failures][:10])}. "
            f"Fix them and call migrate() again. The first error was: {first}"
        ) from first
    return len(threads)
