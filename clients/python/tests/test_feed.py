"""One feed of keys, session logs and tags, on three nodes."""

from raftd import (
    AsyncClient,
    Client,
    HeapTags,
    KeyChange,
    Origin,
    SessionAppend,
    SessionDelete,
    SessionFork,
    SessionTrim,
)


def test_everything_in_one_order(urls: list[str]) -> None:
    with Client(urls[0]) as client, client.feed(keys="feed/", sessions="feed/", heaps="feed/") as feed:
        log = client.session("feed/a")

        first = client.put("feed/a", "one")
        client.put("other", "")
        assert next(feed) == KeyChange("feed/a", b"one", first)

        log.append("x = 1", "feed/heap", tags={"kind": "first"}, meta={"cost": 1})
        append = next(feed)
        assert append == SessionAppend("feed/a", 0, log.latest(), append.revision)
        assert next(feed) == HeapTags("feed/heap", {"kind": "first"}, append.revision)

        log.fork("feed/b", through=0)
        log.trim(before=1)
        log.delete()
        client.delete("feed/a")
        client.heap("feed/heap").merge({"kind": "last"})
        rest = [next(feed) for _ in range(5)]
        fork, trim, delete, key, last = [event.revision for event in rest]
        assert rest == [
            SessionFork("feed/b", Origin("feed/a", 0), fork),
            SessionTrim("feed/a", 1, trim),
            SessionDelete("feed/a", delete),
            KeyChange("feed/a", None, key),
            HeapTags("feed/heap", {"kind": "last"}, last),
        ]
        assert first < append.revision < fork < trim < delete < key < last

        # Its node has told of the later changes, so it knows that the first ones are outdated.
        with client.feed(sessions="feed/a", heaps="feed/heap", from_revision=first) as again:
            assert [next(again), next(again)] == [
                SessionAppend("feed/a", 0, None, append.revision),
                HeapTags("feed/heap", None, append.revision),
            ]


def test_everything_if_nothing_is_named(urls: list[str]) -> None:
    with Client(*urls) as client, client.feed() as feed:
        client.put("all/a", "")
        client.session("all/a").append("x = 1", "all/heap", tags={"kind": "first"})
        assert [type(next(feed)) for _ in range(3)] == [KeyChange, SessionAppend, HeapTags]


async def test_only_what_is_asked_for(urls: list[str]) -> None:
    async with AsyncClient(*urls) as client, client.feed(heaps="only/") as feed:
        await client.put("only/a", "")
        await client.session("only/a").append("x = 1", "only/heap", tags={"kind": "best"})
        event = await anext(feed)
        assert isinstance(event, HeapTags)
        assert (event.heap, event.tags) == ("only/heap", {"kind": "best"})
