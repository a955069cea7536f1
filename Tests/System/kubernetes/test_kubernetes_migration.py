"""Moves a running kube-apiserver from etcd to raftd as docs/etcd/ says."""

import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count, pairwise

import pytest
from testbed.client import NoAnswer, NotSent
from testbed.etcd_server import call
from testbed.node import NodeFailure
from testbed.support.migration import Migration
from testbed.support.waiting import eventually

from .kubernetes import start_apiserver

pytestmark = [pytest.mark.nightly(job="integrations"), pytest.mark.debian("etcd-server", "etcd-client")]

MAPS, EVENTS = (f"/api/v1/namespaces/default/{kind}" for kind in ("configmaps", "events"))
NAMES = [f"map-{number:04}" for number in range(2000)]


@pytest.fixture
def migration(programs, tmp_path, cleanup, spawn):
    return Migration(programs, tmp_path, cleanup, spawn)


@pytest.fixture
def apiserver(migration, tmp_path, spawn):
    """A caller of it."""
    servers = ",".join(member.url for member in migration.members)
    return start_apiserver(spawn, tmp_path, f"--etcd-servers={servers} --event-ttl=30s")


def versions(apiserver, path):
    items = json.loads(apiserver.ask("GET", path).body)["items"]
    return {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in items}


def create(apiserver, name):
    """Retries until the object exists."""

    def attempt():
        try:
            return apiserver.ask("POST", MAPS, json={"metadata": {"name": name}}).status in (201, 409)
        except NoAnswer:
            return False

    eventually(name, attempt, seconds=120)


def test_clients_of_kubernetes_do_not_notice_the_move(migration, apiserver, spawn, tmp_path):
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda name: create(apiserver, name), NAMES))
    before = versions(apiserver, MAPS)
    kubectl = spawn(
        *["kubectl", f"--server=https://127.0.0.1:{apiserver.port}", "--token=secret", f"--cache-dir={tmp_path}"],
        *[f"--certificate-authority={apiserver.access.authorities}", "get", "configmaps", "--watch"],
        *["--no-headers", "--output=custom-columns=NAME:.metadata.name,VERSION:.metadata.resourceVersion"],
    )
    kubectl.wait_for(NAMES[-1])
    migration.check()
    for name in NAMES[:20]:
        event = {"metadata": {"name": name}, "involvedObject": {"namespace": "default", "name": name}}
        assert apiserver.ask("POST", EVENTS, json=event).status == 201
    events = versions(apiserver, EVENTS)

    acknowledged, is_done = [], threading.Event()

    def write():
        for number in count():
            create(apiserver, f"during-{number}")
            acknowledged.append(time.monotonic())
            if is_done.wait(0.02):
                return

    def renew_leases(port):
        """The events must not expire during the move, however long it takes."""
        while not is_done.wait(1):
            with suppress(NodeFailure, NotSent, NoAnswer):
                for lease in call(port, "lease/leases").get("leases", []):
                    call(port, "lease/keepalive", ID=lease["ID"])

    def wait_for_writes():
        target = len(acknowledged) + 20
        eventually("more writes", lambda: len(acknowledged) >= target, seconds=120)

    with ThreadPoolExecutor(4) as pool:
        writer = pool.submit(write)
        renewals = pool.map(renew_leases, [member.port for member in migration.members])
        try:
            wait_for_writes()
            migration.stop_etcd()
            stopped = time.monotonic()
            migration.start_raftd()
            started = time.monotonic()
            wait_for_writes()
            assert events.items() <= versions(apiserver, EVENTS).items()
            migration.wait_for_voters()
            wait_for_writes()
        finally:
            is_done.set()
        writer.result()
        list(renewals)
    began, ended = max(pairwise(acknowledged), key=lambda pair: pair[1] - pair[0])
    print(f"writes paused for {ended - began:.1f} s: {stopped - began:.1f} s until etcd had stopped", end=", ")
    print(f"{started - stopped:.1f} s to import, {ended - started:.1f} s until the next write")

    create(apiserver, "last")
    after = versions(apiserver, MAPS)
    assert before.items() <= after.items() and len(after) == len(before) + len(acknowledged) + 1
    kubectl.wait_for(after["last"] + "\n")
    assert sorted(tuple(line.split()) for line in kubectl.output.splitlines()) == sorted(after.items())
    assert kubectl.process.poll() is None
    # The apiserver may answer a list from its cache, so compare with raftd too.
    prefix = b"/registry/configmaps/default"
    stored = call(migration.members[1].port, "kv/range", key=prefix + b"/", range_end=prefix + b"0", keys_only=True)
    assert sorted(pair["mod_revision"] for pair in stored["kvs"]) == sorted(after.values())
    eventually("the events to expire", lambda: not events.keys() & versions(apiserver, EVENTS).keys(), seconds=180)
