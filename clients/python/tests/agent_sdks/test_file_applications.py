"""The programs of docs/agents/files.md, with the real applications."""

import re
import sys
from base64 import b64encode, urlsafe_b64decode
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import httpx
import pytest
from guide import CLIENT, REPOSITORY, output, pointed_at, programs
from raftd import Client
from testbed import children, manual
from testbed.packages import pins, require
from testbed.ports import LOOPBACK, free_ports
from testbed.support.commands import output_of

PAGE = REPOSITORY / "docs/agents/files.md"
DEEP_AGENT, STORAGE, ARTIFACTS = programs(PAGE)
WORKER = """
from random import Random
from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
from langchain_core.messages import AIMessage

class Model(GenericFakeChatModel):
    def bind_tools(self, tools, **options):
        return self

def report():
    "Returns 5 MB."
    return "".join(f"line {number:044}\\n" for number in range(100_000))

def turn(tool, **arguments):
    call = AIMessage("", tool_calls=[{"name": tool, "args": arguments, "id": tool}])
    graph = agent(Model(messages=iter([call, "Done."])), [report])
    return graph.invoke({"messages": [("user", "Go")]}, {"configurable": {"thread_id": "chat"}})["messages"]

pdf = Random(0).randbytes(20_000_000)
"""
WRITE = """
assert files.upload_files([("/book.pdf", pdf)])[0].error is None
turn("report")
"""
READ = """
[result] = [each["path"] for each in files.ls("/large_tool_results").entries]
assert [each.content for each in files.download_files(["/book.pdf", result])] == [pdf, report().encode()]
messages = turn("read_file", file_path=result, offset=99_999)
assert len(messages) == 8 and "099999" in messages[-2].text
"""
GRAPH = """
from langgraph.config import get_store
from langgraph.graph import START, MessagesState, StateGraph

async def write(state):
    await get_store().aput(("served",), "file", {"text": "x" * 2_000_000})

graph = StateGraph(MessagesState).add_node(write).add_edge(START, "write").compile()
"""


@pytest.fixture
def serve(cleanup, cluster, tmp_path):
    """Starts a server in `tmp_path`, and returns its HTTP client."""

    def start(*command):
        [port] = free_ports(1)
        words = [*map(str, command), f"--host={LOOPBACK}", f"--port={port}"]
        server = children.start(words, tmp_path / f"server-{port}.log", cwd=tmp_path)
        cleanup.callback(children.stop, server)
        client = cleanup.enter_context(httpx.Client(base_url=f"http://{LOOPBACK}:{port}", timeout=300, trust_env=False))

        def responds():
            assert server.poll() is None
            with suppress(httpx.ConnectError):
                return client.get("/")

        cluster.wait_for("the server", responds, timeout=300)
        return client

    return start


def test_the_program_for_artifacts(urls):
    assert output(ARTIFACTS, urls).splitlines() == re.findall(r"print\(.*\)  # (.+)", ARTIFACTS)


def test_the_files_of_a_deep_agent_survive_the_leader_and_the_worker(cluster, urls):
    require("applications")
    output(DEEP_AGENT + WORKER + WRITE, urls)
    (leader := cluster.wait_leader()).kill()
    try:
        output(DEEP_AGENT + WORKER + READ, urls)
    finally:
        cluster.start([leader])


def test_two_adk_servers_share_an_artifact(urls, serve, tmp_path, random):
    reference = REPOSITORY / "docs/reference/clients.md"
    (tmp_path / "services.yaml").write_text(*manual.blocks(reference, "yaml"))
    nodes = ",".join(url.removeprefix("http://") for url in urls)
    uris = re.findall(r"(--\w+_service_uri) 'raftd://.+?(\?.+?)'", reference.read_text())
    flags = [f"{flag}=raftd://{nodes}{options}&timeout=50" for flag, options in uris]
    workers = [serve(Path(sys.executable).with_name("adk"), "api_server", *flags, "--no-reload", ".") for _ in range(2)]
    path = "/apps/shop/users/ada/sessions/chat/artifacts"
    contents = [random.randbytes(50_000_000) for _ in workers]

    def save(worker, data):
        part = {"inlineData": {"mimeType": "video/mp4", "data": b64encode(data).decode()}}
        return worker.post(path, json={"filename": "film", "artifact": part}).raise_for_status().json()["version"]

    with ThreadPoolExecutor() as threads:
        versions = list(threads.map(save, workers, contents))
    assert sorted(versions) == [0, 1]
    for worker, version, data in zip(reversed(workers), versions, contents, strict=True):
        part = worker.get(f"{path}/film/versions/{version}").raise_for_status().json()
        is_same = urlsafe_b64decode(part["inlineData"]["data"]) == data
        assert is_same


@pytest.mark.nightly(job="frameworks")
def test_langgraph_dev(urls, serve, tmp_path, tmp_path_factory, monkeypatch):
    monkeypatch.setenv("LANGGRAPH_CLI_NO_ANALYTICS", "1")
    monkeypatch.setenv("LANGGRAPH_NO_VERSION_CHECK", "true")
    monkeypatch.setenv("LANGSMITH_TRACING", "false")
    venv = tmp_path_factory.mktemp("venv")
    uv = [sys.executable, "-m", "uv"]
    output_of(*uv, "venv", "--python", sys.executable, venv)
    output_of(*uv, "pip", "install", "--python", venv, "--editable", CLIENT, *pins("langgraph-server"), seconds=600)
    (tmp_path / "langgraph.json").write_text(*manual.blocks(PAGE, "json"))
    (tmp_path / "storage.py").write_text(pointed_at(urls, STORAGE))
    (tmp_path / "agent.py").write_text(GRAPH)
    server = serve(venv / "bin/langgraph", "dev", "--no-browser", "--no-reload")
    thread = server.post("/threads", json={}).json()["thread_id"]
    run = {"assistant_id": "agent", "input": {"messages": ["Hello"]}}
    assert "messages" in server.post(f"/threads/{thread}/runs/wait", json=run).json()
    item = server.get("/store/items", params={"namespace": "served", "key": "file"}).json()
    assert len(item["value"]["text"]) == 2_000_000
    with Client(*urls, timeout=50) as client:
        assert client.session(f"langgraph/{thread}").info() and list(client.heaps.list("langgraph/store/served/"))
