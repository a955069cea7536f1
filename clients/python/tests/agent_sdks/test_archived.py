"""Claude's conformance suite and the comparisons with SQLite, on a node that archives every entry."""

from threading import Lock
from types import SimpleNamespace

import pytest
from servers import forward, serving
from testbed.archive import wait_archived
from testbed.forked_conversations import send

from . import harness, test_adk_agreement, test_claude, test_openai, test_openai_wrappers

client = harness.client
chat = test_openai.chat
test_claude_conformance = test_claude.test_conformance
test_adk_operations = test_adk_agreement.test_it_agrees_with_sqlite
test_openai_operations = test_openai.test_random_operations_agree_with_sqlite
test_openai_runner = test_openai.test_the_runner_stores_the_same_as_in_sqlite
test_openai_compaction = test_openai_wrappers.test_a_partial_compaction_agrees_with_sqlite


@pytest.fixture(scope="module")
def archiving(shared_node):
    return shared_node("--archive-after=0", "--election-timeout-min=4000", "--election-timeout-max=4500")


@pytest.fixture
def node(archiving):
    """A proxy that holds back a read after an append until all entries are archived. That takes 0.1 s, so after 25
    such reads only every tenth waits, and the others race with the archiver."""
    lock = Lock()
    has_appended = False
    reads = 0
    archived = []

    def respond(request):
        nonlocal has_appended, reads
        with lock:
            if has_appended and request.method == "GET" and "/entries" in request.path:
                has_appended = False
                reads += 1
                if reads <= 25 or reads % 10 == 0:
                    archived.append(wait_archived(archiving))
            has_appended |= b'"append"' in request.body
        return forward(request, archiving.url)

    with serving(respond) as url:
        yield SimpleNamespace(url=url)
    assert any(archived), "no read came after archiving"
    # So that the next test counts only its own entries.
    for initial in {name[0] for name in archiving.get("/v1/sessions?limit=1000").json()["sessions"]}:
        send(archiving, "DELETE", f"/v1/sessions?prefix={initial}")


@pytest.fixture
def urls(node):
    return [node.url]
