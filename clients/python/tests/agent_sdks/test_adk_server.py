"""ADK's own servers with a raftd:// URI, and writes that are too large."""

import re

import pytest
from fastapi.testclient import TestClient
from google.adk.cli.fast_api import get_fast_api_app
from guide import REPOSITORY
from raftd import Client, InvalidRequest
from raftd.google_adk import memory_service_from_uri, service_from_uri
from testbed import manual

from .adk import CHAT, event, services

MANUAL = REPOSITORY / "docs/reference/clients.md"
AGENT = """
from google.adk.agents import BaseAgent
from google.adk.events import Event


class Silent(BaseAgent):
    async def _run_async_impl(self, ctx):
        yield Event(author=self.name)
        await ctx.memory_service.add_session_to_memory(ctx.session)


root_agent = Silent(name="silent")
"""


@pytest.mark.parametrize("web", [True, False], ids=["web", "api_server"])
def test_the_server_stores_a_run_as_the_manual_configures_it(node, tmp_path, monkeypatch, web):
    monkeypatch.syspath_prepend(tmp_path)
    [registration] = manual.blocks(MANUAL, "yaml")
    (tmp_path / "services.yaml").write_text(registration)
    (tmp_path / "served").mkdir()
    (tmp_path / "served" / "agent.py").write_text(AGENT)
    uri = re.search(r"--session_service_uri '(.+?)'", MANUAL.read_text())[1]
    uri = re.sub(r"127\.0\.0\.1:800\d", node.url.removeprefix("http://"), uri) + f"&timeout=50&prefix={web}/"
    uris = {"session_service_uri": uri, "memory_service_uri": re.sub(r"ttl=\d+&", "", uri)}
    app = get_fast_api_app(agents_dir=str(tmp_path), **uris, web=web, use_local_storage=False)
    message = {"role": "user", "parts": [{"text": "Hello"}]}
    with TestClient(app, base_url="http://127.0.0.1") as browser:
        browser.post("/apps/served/users/ada/sessions", json={"session_id": "chat"}).raise_for_status()
        run = {"app_name": "served", "user_id": "ada", "session_id": "chat", "new_message": message}
        browser.post("/run", json=run).raise_for_status()
    with Client(node.url, timeout=50) as client:
        info = client.session(f"{web}/served/ada/chat").info()
        memory = client.session(f"{web}/served/ada/@raftd/memory").info()
    assert (info.next_index, info.ttl) == (2, 30 * 86400)
    assert (memory.next_index, memory.ttl) == (1, None)


@pytest.mark.parametrize(
    ("uri", "message"),
    [
        ("raftd://", "must have the form"),
        ("raftd://secret@127.0.0.1:1", "token_file=PATH"),
        ("raftd://127.0.0.1:1/database", "must have the form"),
        ("raftd://127.0.0.1:1?token=secret", "unknown option"),
        ("raftd://127.0.0.1:1?learn_members=no", "true or false"),
        ("raftd://127.0.0.1:1?ttl=30d", "number of seconds"),
        ("raftd://127.0.0.1:1?tls=yes", "true or false"),
    ],
)
def test_a_wrong_uri_is_rejected_and_not_shown(uri, message):
    with pytest.raises(ValueError, match=message) as caught:
        service_from_uri(uri)
    assert "secret" not in str(caught.value)


def test_the_memory_service_rejects_a_ttl():
    with pytest.raises(ValueError, match="memories do not expire"):
        memory_service_from_uri("raftd://127.0.0.1:1?ttl=60")


async def test_a_write_that_is_too_large_says_what_to_do(node):
    large = "x" * 1_100_000
    async with services(node.url) as (service, _, _):
        with pytest.raises(InvalidRequest, match="artifact service"):
            await service.create_session(**CHAT, state={"file": large})
        session = await service.create_session(**CHAT)
        for too_large in (event(large * 8), event("a", file=large), event("a", **{"user:file": large})):
            with pytest.raises(InvalidRequest, match="artifact service"):
                await service.append_event(session, too_large)
