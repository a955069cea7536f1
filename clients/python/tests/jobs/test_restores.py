"""A queue after `raftctl restore`."""

import pytest
from testbed.support.backups import Raftctl

from .fleet import Fleet


@pytest.mark.extended
@pytest.mark.parametrize(("kind", "is_killed"), [("asyncio", True), ("blocking", False), ("javascript", False)])
def test_a_restore_returns_the_queue_to_the_backup(started_cluster, programs, tmp_path, random, kind, is_killed):
    """A worker that is not killed continues in the restored cluster."""
    cluster = started_cluster("--peers", "", count=1)
    raftctl = Raftctl(programs, tmp_path)
    raftctl.connect(*cluster.nodes)
    with Fleet(cluster, tmp_path, random) as fleet:
        fleet.queue.add({"held": True}, id="running")
        fleet.queue.add({}, id="waiting")
        worker = fleet.start(kind, concurrency=1, lease_ttl=10)
        fleet.until(1, "the first job", lambda: fleet.events("start"))
        raftctl("backup", "backup")
        fleet.release("running")
        fleet.until(1, "both jobs", fleet.is_drained)
        fleet.queue.add({}, id="later", delay=3600)
        earlier = len(fleet.events("start"))
        if is_killed:
            worker.kill()
        raftctl.restore(cluster.nodes[0], "backup")
        fleet.until(1, "both jobs to run again", fleet.is_drained)
        attempts = {each["job"]: each["attempt"] for each in fleet.events("start")[earlier:]}
        assert attempts.keys() == {"running", "waiting"}
        assert attempts["running"] in ([2] if is_killed else [1, 2])
        assert fleet.queue.stats().failed == 0
