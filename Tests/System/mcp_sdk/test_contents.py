"""The contents of heaps, by tools and as a resource."""

import base64
import hashlib
import json
import random
import urllib.request

from .clients import DOORS, World, call, connect, failure, fresh


async def test_bytes_come_back_through_every_door(world: World) -> None:
    data = random.Random(1).randbytes(100_000)
    encoded = base64.b64encode(data).decode()
    for door in DOORS:
        async with door.open(world, 0) as client:
            heap = fresh("heap")
            written = await call(client, "write_heap", heap=heap, base64=encoded, mime_type="image/png")
            assert (written["size"], written["digest"]) == (len(data), hashlib.sha256(data).hexdigest())
            read = await call(client, "read_heap", heap=heap, length=len(data))
            assert read == written | {"base64": encoded, "type": "image/png"}
            _, contents = (await client.read_resource(f"heap:///{heap}")).contents
            assert (contents.blob, contents.mime_type) == (encoded, "image/png")


async def test_pages_of_text_break_no_character(world: World) -> None:
    async with connect(world, 0) as writer, connect(world, 1) as reader:
        heap, text = fresh("heap"), "aé€😀" * 3
        await call(writer, "write_heap", heap=heap, text=text)
        pages = [await call(reader, "read_heap", heap=heap, length=7)]
        while "next_offset" in pages[-1] and len(pages) < len(text):
            pages.append(await call(reader, "read_heap", heap=heap, length=7, offset=pages[-1]["next_offset"]))
        assert "".join(page["text"] for page in pages) == text
        assert (await call(reader, "read_heap", heap=heap, offset=2**53))["text"] == ""


async def test_a_large_resource_tells_where_it_is(world: World) -> None:
    heap = fresh("heap")
    url = f"http://127.0.0.1:{world.http[0]}/v1/heaps/{heap}"
    urllib.request.urlopen(urllib.request.Request(url, b"x" * (3 << 20), method="PUT"), timeout=30).close()
    async with connect(world, 1) as client:
        (only,) = (await client.read_resource(f"heap:///{heap}")).contents
        assert json.loads(only.text).items() >= {"size": 3 << 20, "path": f"/v1/heaps/{heap}"}.items()
        assert (await call(client, "read_heap", heap=heap, offset=(2 << 20) - 2, length=4))["text"] == "xxxx"


async def test_writes_that_are_repeated_or_refused(world: World) -> None:
    async with connect(world, 0) as client:
        heap = fresh("heap")
        assert "no contents" in await failure(client, "read_heap", heap=heap)
        first = await call(client, "write_heap", heap=heap, text="1", idempotency_key=heap)
        assert await call(client, "write_heap", heap=heap, text="1", idempotency_key=heap) == first
        for arguments, reason in [
            ({"text": "2", "idempotency_key": heap}, "a different call"),
            ({"text": "2", "expected_revision": 1}, f"at revision {first['revision']}"),
            ({"text": "2", "base64": "Mg=="}, "but not both"),
            ({"base64": "?"}, "must be Base64"),
            ({"text": "2" * ((1 << 20) + 1)}, f"PUT /v1/heaps/{heap}"),
        ]:
            assert reason in await failure(client, "write_heap", heap=heap, **arguments)
