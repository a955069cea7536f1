"""kube-apiserver as docs/etcd/kubernetes.md sets it up."""

import json
import re
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from testbed import manual
from testbed.programs import REPOSITORY
from testbed.purging import purge, remains
from testbed.support.commands import output_of
from testbed.support.etcd import admit_kubernetes
from testbed.support.secure import secure_cluster
from testbed.support.waiting import eventually

from .kubernetes import start_apiserver

pytestmark = pytest.mark.nightly(job="integrations", short=True)

MAPS = "/api/v1/namespaces/default/configmaps"
NAMES = [f"map-{number:04}" for number in range(2000)]


@pytest.fixture
def secure(programs, tmp_path):
    with secure_cluster(programs, tmp_path) as secure:
        admit_kubernetes(programs, secure, tmp_path)
        yield secure


@pytest.fixture
def apiserver(secure, tmp_path, spawn):
    """A caller of it."""
    (flags,) = manual.blocks("docs/etcd/kubernetes.md", "text")
    flags = re.sub(r"800(\d)", lambda found: str(secure.cluster.nodes[int(found[1]) - 1].client_port), flags)
    return start_apiserver(spawn, tmp_path, flags)


def test_objects_and_their_events_outlive_the_leaders(secure, apiserver, spawn, tmp_path):
    def listing():
        return json.loads(apiserver.ask("GET", MAPS).body)

    def create(name):
        eventually(name, lambda: apiserver.ask("POST", MAPS, json={"metadata": {"name": name}}).status in (201, 409))

    def delete(name):
        eventually(name, lambda: apiserver.ask("DELETE", f"{MAPS}/{name}").status in (200, 404))

    events = tmp_path / "events"
    since = listing()["metadata"]["resourceVersion"]
    spawn(*apiserver.curl(f"{MAPS}?watch=1&resourceVersion={since}"), "--max-time", 3600, "--output", events)
    for change, left in [(create, NAMES), (delete, [])]:
        while_leaders_die(secure.cluster, change)
        assert [item["metadata"]["name"] for item in listing()["items"]] == left
    eventually("all events", lambda: events.read_text().count("}}\n") >= 2 * len(NAMES))
    seen = [json.loads(line) for line in events.read_text().splitlines() if line.startswith("{")]
    assert sorted((event["type"], event["object"]["metadata"]["name"]) for event in seen) == [
        (kind, name) for kind in ("ADDED", "DELETED") for name in NAMES
    ]


def while_leaders_die(cluster, change):
    """Changes each object. Kills the leader three times, each time with changes in flight."""
    with ThreadPoolExecutor(8) as pool:
        for first in range(0, len(NAMES), 700):
            changes = [pool.submit(change, name) for name in NAMES[first : first + 700]]
            leader = cluster.wait_leader()
            changes[100].result()
            leader.kill()
            leader.start()
            for done in changes:
                done.result()
    cluster.wait_ready()


def test_a_purge_erases_a_deleted_object_and_disturbs_no_request(secure, apiserver, spawn, tmp_path):
    names = []

    def create(text="kept"):
        names.append(f"map-{len(names):06}")
        response = apiserver.ask("POST", MAPS, json={"metadata": {"name": names[-1]}, "data": {"text": text}})
        assert response.status == 201, response

    events = tmp_path / "events"
    since = apiserver.ask("GET", MAPS).json()["metadata"]["resourceVersion"]
    spawn(*apiserver.curl(f"{MAPS}?watch=1&resourceVersion={since}"), "--max-time", 3600, "--output", events)
    create("to be erased")
    assert apiserver.ask("DELETE", f"{MAPS}/{names[0]}").status == 200
    assert remains(secure.cluster, "to be erased")
    with ThreadPoolExecutor(1) as pool:
        purging = pool.submit(purge, secure.cluster)
        while wait([purging], timeout=0.02).not_done:
            create()
        purging.result()
    assert remains(secure.cluster, "to be erased") == []

    create()
    assert [item["metadata"]["name"] for item in apiserver.ask("GET", MAPS).json()["items"]] == names[1:]
    eventually("all events", lambda: events.read_text().count("}}\n") > len(names))
    seen = [json.loads(line) for line in events.read_text().splitlines() if line.startswith("{")]
    expected = [("ADDED", names[0]), ("DELETED", names[0]), *(("ADDED", name) for name in names[1:])]
    assert [(event["type"], event["object"]["metadata"]["name"]) for event in seen] == expected
    assert apiserver.ask("GET", "/readyz").status == 200


def test_the_file_for_kubernetes_is_accepted(apiserver, tmp_path):
    flags = (
        f"-s https://127.0.0.1:{apiserver.port} --certificate-authority {apiserver.access.authorities} --token secret"
    )
    kubectl = f'kubectl() {{ command kubectl {flags} --cache-dir {tmp_path} --warnings-as-errors "$@"; }}'
    (block,) = [block for block in manual.blocks("docs/etcd/kubernetes.md") if "kubectl apply -f" in block]
    commands = manual.checked(block)
    output_of("bash", "-c", f"{manual.PRELUDE}\n{kubectl}\n{commands}", cwd=REPOSITORY)
