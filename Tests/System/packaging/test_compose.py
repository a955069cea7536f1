"""compose.yaml in a clone of the last commit: Compose resolves it, buildah builds it, and `Engine` runs it."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
import raftd
from testbed.client import Client
from testbed.links import Network
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of
from testbed.support.conda import require_conda
from testbed.support.waiting import eventually

from . import engine, systems
from .images import BASE, Store
from .test_from_git import publish

pytestmark = [
    pytest.mark.nightly(job="packaging"),
    pytest.mark.own_build,
    pytest.mark.root,
    pytest.mark.debian("buildah", *engine.TOOLS, *systems.TOOLS),
]

PORTS = {"node1": 8001, "node2": 8002, "node3": 8003}
URLS = [f"http://127.0.0.1:{port}" for port in PORTS.values()]
INITIALIZE = {
    "jsonrpc": "2.0",
    "id": 1,
    "method": "initialize",
    "params": {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}},
}


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    """With the Git settings of Windows, and files that only their owner can read."""
    folder = tmp_path_factory.mktemp("compose")
    settings = ["--config=core.autocrlf=true", "--config=core.symlinks=false"]
    output_of("git", "clone", *settings, publish(folder / "raftd.git"), folder / "raftd", umask=0o077)
    # A build that copies this file cannot create its folder of that name.
    (folder / "raftd/.build").touch()
    return folder / "raftd"


def resolve(clone, **variables):
    require_conda("compose", ["docker-compose"], ["docker-compose=5.5.1"])
    command = ["docker-compose", "config", "--format=json"]
    done = subprocess.run(command, cwd=clone, env={"PATH": os.environ["PATH"], **variables}, capture_output=True)
    assert (done.returncode, done.stderr) == (0, b"")
    return json.loads(done.stdout)["services"]


@pytest.fixture(scope="module")
def services(clone):
    return resolve(clone, SWIFT_IMAGE=BASE)


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("images")
    store = Store(folder)
    store.add_base()
    yield store
    shutil.rmtree(folder)


@pytest.fixture(scope="module")
def image(store, services):
    (service,) = (each for each in services.values() if "build" in each)
    assert {each["image"] for each in services.values()} == {service["image"]}
    store.build(service)
    return store.unpack(service["image"])


@pytest.fixture
def docker(services, image, tmp_path, random):
    """After `docker compose up --wait`. The test is on the host, which cannot resolve the names of the services."""
    with Network(len(services) + 1) as network, engine.Engine(services, image, network, tmp_path, random) as docker:
        docker.start(*services)
        wait_healthy(docker)
        yield docker


def wait_healthy(docker):
    eventually("the health checks", lambda: all(map(docker.is_healthy, docker.containers)))


def raftctl(docker, name, *arguments):
    status, output = docker.exec(name, "raftctl", *arguments)
    assert status == 0, output
    return output


def curl(*arguments):
    return output_of("curl", "--silent", "--show-error", "--fail-with-body", "--noproxy", "*", *arguments)


def test_the_defaults_are_the_official_image_and_loopback(clone):
    services = resolve(clone)
    build = services["node1"]["build"]
    assert "args" not in build
    version = re.search(r"swift:([\d.]+)-", (clone / ".github/workflows/run.yml").read_text())[1]
    assert f"ARG SWIFT_IMAGE=docker.io/library/swift:{version}-bookworm\n" in (clone / build["dockerfile"]).read_text()
    for name, port in PORTS.items():
        assert [(each["host_ip"], each["published"]) for each in services[name]["ports"]] == [("127.0.0.1", str(port))]
        assert [(each["type"], each["source"]) for each in services[name]["volumes"]] == [("volume", name)]
        assert services[name]["pull_policy"] == "never"
    assert services.keys() == PORTS.keys()


def test_raftctl_works_in_each_container(docker):
    for name in PORTS:
        raftctl(docker, name, "health", "--wait=150s")
        raftctl(docker, name, "put", "greeting", name)
        assert raftctl(docker, "node1", "get", "greeting").strip() == name
    assert all(name in raftctl(docker, "node1", "status") for name in PORTS)
    # It fails unless it reaches every node.
    raftctl(docker, "node2", "bench", "--count=200", "--connections=6", "--cleanup")


def test_clients_on_the_host_reach_each_node(docker, image):
    raftctl(docker, "node1", "health", "--wait=150s")
    for name, url in zip(PORTS, URLS, strict=True):
        with raftd.Client(url) as client:
            client.session("chat").append_message({"role": "user", "content": name})
        assert '"serverInfo"' in curl("--json", json.dumps(INITIALIZE), f"{url}/mcp")
        output_of(image.root / "usr/bin/raftctl", "put", "greeting", name, "--endpoints", url)

    # The page links to these addresses. Like a browser, curl resolves *.localhost itself.
    members = json.loads(curl(f"{URLS[0]}/v1/cluster"))["members"]
    assert sorted(member["node_id"] for member in members) == list(PORTS)
    for member in members:
        for address in (member["client_address"], f"localhost:{PORTS[member['node_id']]}"):
            browser = ["--header", "Sec-Fetch-Site: same-origin", "--header", f"Origin: http://{address}"]
            assert "<title>" in curl(*browser, f"http://{address}/ui")
            assert json.loads(curl(*browser, f"http://{address}/v1/cluster"))["asked"] == member["node_id"]
    with Client(PORTS["node1"]) as client:
        rebound = client.request("GET", "/v1/cluster", headers={"Host": "a.example", "Sec-Fetch-Site": "same-origin"})
        assert rebound.code == "host_not_allowed"

    members = json.loads(curl("--json", "{}", f"{URLS[0]}/v3/cluster/member/list"))["members"]
    assert {url for member in members for url in member["clientURLs"]} >= set(URLS)


def test_data_survives_stopped_nodes_and_new_addresses(docker, random):
    """`stop`, `kill`, `restart`, and `down` before `up` differ only in the signal and in the nodes that they end."""
    rounds = [(count, by) for count in (1, 2, 3) for by in (signal.SIGTERM, signal.SIGKILL)]
    random.shuffle(rounds)
    written = []
    for count, by in rounds:
        stopped = random.sample(list(PORTS), count)
        docker.stop(*stopped, by=by)
        if count > 1:
            assert not any(map(docker.is_healthy, docker.containers))
            docker.start(*stopped)
        wait_healthy(docker)
        with raftd.Client(*URLS, timeout=50) as client:
            written.append(f"after {by.name} to {stopped}")
            client.session("chat").append_message({"role": "user", "content": written[-1]})
        if count == 1:
            docker.start(*stopped)
            wait_healthy(docker)
        for url in URLS:
            with raftd.Client(url, timeout=50) as client:
                assert [entry.data["content"] for entry in client.session("chat").read().entries] == written


def test_removing_the_volumes_starts_an_empty_cluster(docker):
    raftctl(docker, "node1", "put", "greeting", "hello")
    docker.stop(*PORTS)
    docker.remove_volumes()
    docker.start(*PORTS)
    wait_healthy(docker)
    assert docker.exec("node1", "raftctl", "get", "greeting").status == 2


def test_the_image_of_the_packages_is_the_same(store, image, services, tmp_path):
    """From the same binaries, without the stage that needs Swift."""
    built = store.unpack(services["node1"]["image"])
    variables = store.environment | {"RAFTD_BIN_DIR": str(built.root / "usr/bin")}
    command = [REPOSITORY / "scripts/package", "--image", "--only", "debian", "--output", tmp_path]
    packaged = store.unpack(subprocess.check_output(command, env=variables, text=True).split()[-1])
    assert packaged.config == built.config
    assert listing(packaged.root) == listing(built.root)


def listing(root: Path) -> list[str]:
    return sorted(output_of("find", root, "-mindepth", "1", "-printf", r"%P %m %U:%G\n").splitlines())
