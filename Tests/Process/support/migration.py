"""Runs the commands of "Move a running etcd over" in docs/ETCD.md, with ports on loopback for its machines."""

import re

from testbed import manual
from testbed.etcd_server import EtcdServer, wait_serving
from testbed.ports import free_ports

from .commands import run
from .waiting import eventually

FAST_ELECTIONS = ("--heartbeat-interval=50", "--election-timeout=500")
# The test has not reaped the process, so it stays as a zombie.
SYSTEMCTL = (
    "systemctl() { kill $etcd; timeout 60 sh -c \"until grep -q ') Z' /proc/$etcd/stat; do sleep 0.02; done\"; }"
)


def started_etcd(cleanup, data, *flags):
    etcd = EtcdServer(data)
    etcd.start(*FAST_ELECTIONS, *flags)
    cleanup.callback(etcd.kill)
    wait_serving(etcd.port)
    return etcd


class Migration:
    """Three members of etcd. `members[0]` is db1."""

    def __init__(self, programs, folder, cleanup, spawn):
        self.programs, self.folder, self.spawn = programs, folder, spawn
        self.members = [EtcdServer(folder / f"etcd{number}") for number in (1, 2, 3)]
        self.cluster_ports = dict(zip((member.port for member in self.members), free_ports(3), strict=True))
        self.new_etcd_port = None
        for member in self.members:
            member.start(*FAST_ELECTIONS, members=self.members)
            cleanup.callback(member.kill)
        for member in self.members:
            wait_serving(member.port)

    def check(self):
        self.finish(self._type("--dry-run", 1))

    def stop_etcd(self):
        """Afterwards db1 is the most advanced member."""
        outputs = [self.finish(self._type("systemctl stop", number)) for number in (1, 2, 3)]
        indexes = [int(re.search(r"applied index: (\d+)", output)[1]) for output in outputs]
        self.members.insert(0, self.members.pop(indexes.index(max(indexes))))

    def start_raftd(self):
        self.finish(self._type("# imported", 1))
        for number in (2, 3):
            self.finish(self._type("--join", number))

    def wait_for_voters(self):
        command = [self.programs.raftctl, "members", f"--endpoints={self.members[0].address}"]
        eventually("three voters", lambda: len(re.findall(r"(?m)^db\d .*voter", run(*command).output)) == 3)

    def mirror_to(self, etcd):
        self.new_etcd_port = etcd.port
        self.finish(self._type("make-mirror", 1))

    def raise_revision(self):
        self.finish(self._type("--mark-compacted", 1))
        return self.folder / "etcd-back"

    @staticmethod
    def finish(shell):
        shell.wait_for("block finished")
        return shell.output

    def _type(self, marker, number):
        """Runs the block that has the marker on one machine. Its background jobs last until the test ends."""
        (block,) = (block for block in manual.blocks("docs/ETCD.md") if marker in block)
        own = self.members[number - 1]
        block = block.replace("db2", f"db{number}").replace("10.0.0.2", f"10.0.0.{number}")
        block = block.replace(":12379", f":{self.new_etcd_port}")
        for place, member in enumerate(self.members, 1):
            block = block.replace(f"10.0.0.{place}:2379", member.address)
            block = block.replace(f"10.0.0.{place}:7001", f"127.0.0.1:{self.cluster_ports[member.port]}")
        for old, new in {
            "--cluster-port 7001": f"--cluster-host 127.0.0.1 --cluster-port {self.cluster_ports[own.port]}",
            "--http-port 2379": f"--http-port {own.port}",
            "/var/lib/etcd": str(own.data),
            "/var/lib/raftd": f"{own.data}-raftd",
        }.items():
            block = block.replace(old, new)
        block = re.sub(r"10\.0\.0\.\d", "127.0.0.1", block)
        setup = f"export TMPDIR={self.folder} PATH={self.programs.raftd.parent}:$PATH etcd={own.process.pid}"
        script = "\n".join([setup, SYSTEMCTL, manual.PRELUDE, manual.checked(block), "echo block finished; wait"])
        with open(self.folder / f"{own.data.name}-shell.log", "a") as log:
            return self.spawn("bash", "-c", script, cwd=self.folder, stderr=log)
