"""Erases deleted data from every member: `/v1/purge`."""

from dataclasses import dataclass

from .._base.errors import RaftdError, Unavailable
from .._core.cluster import Cluster
from .._core.steps import Steps, Wait
from .._http.messages import Answer, Call, Request, query

POLL_SECONDS = 0.5


@dataclass(frozen=True)
class PurgeMember:
    """A member that has not finished a purge."""

    node_id: str
    reason: str | None
    leftovers: list[str]
    """Directories with old data, which the operator must remove."""


class PurgeIncomplete(RaftdError):
    """Some members may still store deleted data. Those without `leftovers` finish by themselves."""

    def __init__(self, message: str, *, members: list[PurgeMember]):
        super().__init__(message)
        self.members = members
        """Those that are not done. Empty if no node reported the progress."""


def purge(cluster: Cluster, timeout: float) -> Steps[None]:
    deadline = cluster.clock() + timeout
    index = yield from cluster.attempts(_start())
    members: list[PurgeMember] = []
    while True:
        problems = []
        try:
            is_done, members = yield from cluster.attempts(_progress(index))
            if is_done:
                return
        except Unavailable:
            problems.append("no node reports the progress")
        time_left = deadline - cluster.clock()
        if time_left <= 0 or (members and all(member.leftovers for member in members)):
            problems += map(_problem, members)
            raise PurgeIncomplete(f"purge: deleted data may remain: {'; '.join(problems)}.", members=members)
        yield Wait(min(POLL_SECONDS, time_left))


def _problem(member: PurgeMember) -> str:
    remedy = f" (remove {', '.join(member.leftovers)})" if member.leftovers else ""
    return f"{member.node_id}: {member.reason or 'not done'}{remedy}"


def _start() -> Call[int]:
    return Call(Request("purge", "POST", "/v1/purge"), lambda answer: int(answer.json()["index"]), needs_key=False)


def _progress(index: int) -> Call[tuple[bool, list[PurgeMember]]]:
    def read(answer: Answer) -> tuple[bool, list[PurgeMember]]:
        document = answer.json()
        pending = [each for each in document["members"] if not each["done"]]
        return document["done"], [PurgeMember(each["node_id"], each["reason"], each["leftovers"]) for each in pending]

    return Call(Request("read the progress of the purge", "GET", "/v1/purge" + query(index=index)), read)
