"""A writer changes a log's TTL only if it is told to, or creates the log."""

import asyncio
from itertools import product
from uuid import uuid4

import pytest
from javascript_actor import javascript
from raftd import AsyncClient, Client

JAVASCRIPT = """
const { take_over: takeOver, if_exists: ifExists, ...others } = options;
await client.session(name).writer((writer) => writer.write("more"), { ...others, takeOver, ifExists, leaseTtl: 600 });
"""


@pytest.fixture(params=["blocking", "asyncio", pytest.param("javascript", marks=pytest.mark.debian("nodejs"))])
def write(request, node, cleanup):
    def blocking(name, options):
        with Client(node.url) as client, client.session(name).writer(**options) as writer:
            writer.write("more")

    async def awaited(name, options):
        async with AsyncClient(node.url) as client, client.session(name).writer(**options) as writer:
            await writer.write("more")

    if request.param == "javascript":
        run = cleanup.enter_context(javascript(node.url))
        return lambda name, options: run(JAVASCRIPT, name=name, options=options)
    return blocking if request.param == "blocking" else lambda *given: asyncio.run(awaited(*given))


def test_the_default_applies_only_to_a_new_log(node, write, random):
    def any_ttl():
        return random.randint(600, 90 * 86400)

    with Client(node.url) as client:
        for state, old, options in product(
            ["absent", "written", "empty", "abandoned"], [None, any_ttl()], [{}, {"ttl": None}, {"ttl": any_ttl()}]
        ):
            log = client.session(uuid4().hex)
            if state == "abandoned":
                with pytest.raises(ZeroDivisionError), log.writer(ttl=old) as writer:
                    writer.write(1 / 0)
            elif state != "absent":
                log.write(append=["a record"] * (state == "written"), ttl=old)
            if_exists = state != "absent" and random.random() < 0.5
            write(log.name, options | {"take_over": state == "abandoned", "if_exists": if_exists})
            assert log.info().ttl == options.get("ttl", 3600 if state == "absent" else old), (state, old, options)


def test_an_idle_writer_renews_by_the_ttl_that_it_has_found(node):
    with Client(node.url) as client:
        (log := client.session(uuid4().hex)).write(ttl=300)
        with log.writer(lease_ttl=900) as writer:
            assert writer._idle_interval == 100
