"""A cluster in namespaces whose disks, links, certificates and nodes can fail."""

import shutil
import signal
from contextlib import ExitStack, contextmanager, suppress

from testbed.client import NoAnswer, NotSent
from testbed.links import Network
from testbed.small_disk import SmallDisk
from testbed.support.nodes import PATIENCE
from testbed.support.secure import Authority

FLAGS = ["--segment-size=1MiB", "--max-value-size=64KiB", *PATIENCE]
DISK_MIB = 48
WRITE_SECONDS = 3


class FaultyCluster:
    """Ready once it is created. It runs until `stack` is closed."""

    def __init__(self, stack, programs, folder, size):
        self.network = stack.enter_context(Network(size))
        disks = [stack.enter_context(SmallDisk(folder / f"disk{number}", DISK_MIB)) for number in range(1, size + 1)]
        self.cluster = self.network.cluster(programs, folder, FLAGS, folders=[disk.path for disk in disks])
        self.nodes = self.cluster.nodes
        self.disks = {node.node_id: disk for node, disk in zip(self.nodes, disks, strict=True)}
        self.folder = folder
        self.raftctl = programs.raftctl
        self.authority = Authority(programs.raftctl, folder)
        for node in self.nodes:
            node.arguments.append(f"--cluster-ca={self.install(self.authority, node)}")
        stack.callback(lambda: [node.kill() for node in self.cluster.running])
        self.cluster.start(timeout=60)

    @contextmanager
    def suffering(self, faults):
        """`faults` are pairs of one of FAULTS and its victim. A node is the victim of at most one."""
        with ExitStack() as stack:
            # A disk fills only while writes succeed.
            full = [node for fault, node in faults if fault is full_disk]
            for node in full:
                stack.enter_context(full_disk(self, node))
            self._use_preallocated_space(full)
            for fault, node in faults:
                if fault is not full_disk:
                    stack.enter_context(fault(self, node))
            yield

    def install(self, authority, node):
        """Returns the node's CA file."""
        return shutil.copy(authority.file, self.folder / f"{node.node_id}.pem")

    def _use_preallocated_space(self, nodes):
        for _ in range(200):
            if all('raftd_check_ok{check="disk"} 0' in node.get("/metrics").text for node in nodes):
                return
            accepts_write(self.cluster.wait_leader(), bytes(60_000))


def accepts_write(node, value=b"value"):
    with suppress(NotSent, NoAnswer), node.client(node.client_port, WRITE_SECONDS) as client:
        return client.request("PUT", "/v1/kv/probe", value).status in (200, 201)
    return False


@contextmanager
def full_disk(faulty, node):
    faulty.disks[node.node_id].fill()
    try:
        yield
    finally:
        faulty.disks[node.node_id].free()


@contextmanager
def crash(_, node):
    node.kill()
    yield
    node.start()


@contextmanager
def hang(_, node):
    node.send_signal(signal.SIGSTOP)
    yield
    node.send_signal(signal.SIGCONT)


@contextmanager
def partition(faulty, node):
    """Clients and Prometheus still reach the node."""
    for other in faulty.nodes:
        if other is not node:
            faulty.network.cut(node.site, other.site)
    yield
    faulty.network.isolate()


@contextmanager
def cut_link(faulty, node):
    """To the next node."""
    faulty.network.cut(node.site, faulty.nodes[(faulty.nodes.index(node) + 1) % len(faulty.nodes)].site)
    yield
    faulty.network.isolate()


@contextmanager
def foreign_certificate(faulty, node):
    """The node loads a CA that no other has."""
    faulty.install(Authority(faulty.raftctl, faulty.folder), node)
    node.send_signal(signal.SIGHUP)
    yield
    faulty.install(faulty.authority, node)
    node.send_signal(signal.SIGHUP)


FAULTS = [full_disk, crash, hang, partition, cut_link, foreign_certificate]
