"""A cluster whose nodes are probed for reads, writes and their health status, and restarted as by raftd.service."""

import json
import subprocess
import time
from contextlib import closing, suppress
from functools import partial
from itertools import count, starmap
from threading import Lock

from testbed import terms, units
from testbed.client import Client, NoAnswer, NotSent
from testbed.comparison import compare_contents
from testbed.linearizability.answers import result_of
from testbed.linearizability.history import REFUSED, UNKNOWN, History, now
from testbed.linearizability.requests import get, put
from testbed.links import CLIENT_PORT, Network
from testbed.partial_failures.connections import Connections
from testbed.partial_failures.host import Host, disks_in_memory
from testbed.partial_failures.probes import SIZES, Probes
from testbed.periods import Period
from testbed.programs import find_simulator
from testbed.support.healing import wait_healthy
from testbed.support.waiting import eventually

FLAGS = ["--auto-join", "--replace-after=1m", "--segment-size=1MiB", "--max-value-size=64KiB"]
"""Healing as after `raftctl setup`, and small files."""
REQUEST_SECONDS = 2.0
RESTART_SECONDS = float(units.setting("raftd", "RestartSec") or 0)
KEYS = [f"size{size}" for size in SIZES.values() if size]


class ProbedCluster:
    """Healthy once it is created. It runs until `stack` is closed."""

    def __init__(self, stack, programs, folder, random, size, flags=(), is_ext4=False, has_preferred=False):
        self.network = stack.enter_context(Network(size))
        disks = stack.enter_context(disks_in_memory(folder, size, is_ext4))
        self.cluster = self.network.cluster(programs, folder, [*FLAGS, *flags], folders=[disk.path for disk in disks])
        self.nodes = {}
        for node, disk in zip(self.cluster.nodes, disks, strict=True):
            connections = stack.enter_context(closing(Connections(self.network.namespace(node.site))))
            self.nodes[Host(node.site, disk, partial(getattr, node, "process"), connections)] = node
        self.hosts = list(self.nodes)
        self.statuses = {host: [] for host in self.hosts}
        """The period and the result of each request for the health status."""
        self.exits = []
        """The host and the exit status."""
        self._restarts = {}
        self._logs = [node.log for node in self.cluster.nodes]
        self._random, self._numbers, self._lock = random, count(), Lock()
        self._history = stack.enter_context(closing(History(folder / "history.jsonl")))
        stack.callback(lambda: [node.kill() for node in self.cluster.running])
        self._start(has_preferred)
        wait_healthy(self.cluster.nodes)

        self.probes = Probes(self.hosts, self._send, interval=1)
        for host in self.hosts:
            client = stack.enter_context(Client(CLIENT_PORT, 5, host.site.host))
            self.probes.repeating(partial(self._ask_status, host, client), pause=2)
        stack.enter_context(self.probes)
        self.origin = time.monotonic()
        """Of the times in messages."""
        stack.callback(self._print_timeline)
        self.wait_for("all nodes to serve", partial(self.probes.have_served, self.hosts, 0))

    @property
    def leader(self):
        return self.hosts[self.cluster.nodes.index(self.cluster.wait_leader())]

    @property
    def elections(self):
        return terms.elections(self._logs).total()

    def reported_healthy(self, within):
        """The ids of the nodes that did."""

        def counts(period, text):
            return within.start < period.start and period.end < within.end and text.startswith("Healthy")

        return [node.node_id for host, node in self.nodes.items() if any(starmap(counts, self.statuses[host]))]

    def describe(self, host, kind, outage):
        start, end = (moment - self.origin for moment in outage)
        return f"{self.nodes[host].node_id} served no {kind} from {start:.1f} to {end:.1f} s"

    def wait_for(self, what, condition):
        eventually(what, lambda: self._supervise() or condition())

    def run_for(self, seconds):
        end = time.monotonic() + seconds
        self.wait_for("the time to pass", lambda: time.monotonic() >= end)

    def wait_healthy(self):
        since = time.monotonic()

        def is_healthy(host):
            return any(period.start > since and text.startswith("Healthy") for period, text in self.statuses[host][-1:])

        self.wait_for(
            "all nodes to serve and report a healthy cluster",
            lambda: self.probes.have_served(self.hosts, since) and all(map(is_healthy, self.hosts)),
        )

    def verify(self):
        """Ends the probes. Their history must be linearizable, and all nodes must have the same keys."""
        self.probes.stop()
        for key in KEYS:
            self.wait_for(f"the last value of {key}", partial(self._record, self.hosts[0], get(key)))
        self._history.flush()
        check = subprocess.run([find_simulator(), "check-history", self._history.path], capture_output=True, text=True)
        assert check.returncode == 0, check.stdout + check.stderr
        doubled = terms.doubled_terms(self._logs)
        assert not doubled, doubled
        self.cluster.wait_caught_up()
        compare_contents(self.cluster.nodes)
        assert not any("replaced the lost disk" in log.read_text() for log in self._logs), "an intact disk was replaced"

    def _start(self, has_preferred):
        preferred = self.cluster.nodes[0]
        if has_preferred:
            preferred.arguments.append("--leader-priority=10")
        self.cluster.start(timeout=60)

        def is_elected():
            if (leader := self.cluster.wait_leader()) is not preferred:
                leader.kill()
                self.cluster.start([leader])
            return leader is preferred

        # After a transfer or a placement, leadership would not return to it for ten minutes.
        if has_preferred:
            eventually("the preferred node to win an election", is_elected)

    def _supervise(self):
        self.probes.check()
        for host, node in self.nodes.items():
            if node.is_running:
                continue
            if host not in self._restarts:
                status = node.process.returncode
                self.exits.append((host, status))
                assert units.is_orderly_restart(status), f"{node.node_id} exited with {status}: {node.last_words(2)}"
                self._restarts[host] = time.monotonic() + RESTART_SECONDS
            elif time.monotonic() >= self._restarts[host]:
                del self._restarts[host]
                node.start()

    def _send(self, host, size):
        if size is None:
            return self._record(host, get(self._random.choice(KEYS)))
        return self._record(host, put(f"size{size}", str(next(self._numbers)).ljust(size, ".")))

    def _record(self, host, request):
        """On a new connection, since a node that accepts none does not serve. Returns whether it succeeded."""
        start = now()
        try:
            with Client(CLIENT_PORT, REQUEST_SECONDS, host.site.host) as client:
                result = result_of(request.operation, client.request(request.method, request.path, request.body))
        except NotSent:
            result = REFUSED
        except NoAnswer:
            result = UNKNOWN
        with self._lock:
            self._history.add(next(self._numbers), self.nodes[host].node_id, start, request.operation, result)
        return result not in (REFUSED, UNKNOWN)

    def _ask_status(self, host, client):
        start, text = time.monotonic(), "no response"
        with suppress(NotSent, NoAnswer):
            response = client.get("/v1/cluster")
            text = response.json().get("verdict", response.text)
        self.statuses[host].append((Period(start, time.monotonic()), text))

    def _print_timeline(self):
        run = Period(self.origin, time.monotonic())
        print(f"Times count from {time.strftime('%T', time.gmtime(time.time() - run.seconds))} UTC.")
        for host, node in self.nodes.items():
            print(node.node_id, json.dumps(node.status()))
            for kind, outage in self.probes.outages(host, run, REQUEST_SECONDS):
                print(" ", self.describe(host, kind, outage))
            previous = None
            for period, text in self.statuses[host]:
                if (words := list(filter(str.isalpha, text))) != previous:
                    print(f"  {period.end - self.origin:5.1f} s: {text}")
                previous = words
