"""RaftdStore and RaftdArtifactService behind one interface, each with its framework's in-memory store.

An operation is an async function of a store. Its result is comparable between raftd and the reference."""

from copy import deepcopy
from itertools import product

from google.adk.artifacts import InMemoryArtifactService
from google.genai.types import Blob, FileData, Part
from langgraph.store.memory import InMemoryStore
from raftd.google_adk import RaftdArtifactService, RaftdSessionService
from raftd.langgraph import RaftdStore

VALUE_LIMIT = 16 * 1024
FLAGS = [f"--max-value-size={VALUE_LIMIT}"]
USERS = ["ada", "adam"]
NAMES = ["a", "a/@0 é", "x" * 500]
LARGE = bytes(2 * VALUE_LIMIT)


def contents(random):
    return random.randbytes(random.choice([0, 100, VALUE_LIMIT - 1000, VALUE_LIMIT, 2 * VALUE_LIMIT, 3 * VALUE_LIMIT]))


class Items:
    prefix = "langgraph/"
    reference = InMemoryStore

    def open(self, client, minutes=None):
        return RaftdStore(client, part_size=VALUE_LIMIT // 2, ttl={"default_ttl": minutes})

    def copy(self, reference):
        copied = InMemoryStore()
        for item in reference.search((), limit=100):
            copied.put(item.namespace, item.key, item.value)
        return copied

    async def save(self, store, user, name, data):
        await store.aput((user,), name, {"data": data, "is_even": sum(data[:1]) % 2 == 0})

    async def load(self, store, user, name):
        item = await store.aget((user,), name)
        return item and item.value["data"]

    async def delete(self, store, user, name):
        await store.adelete((user,), name)

    async def sweep(self, store):
        return await store.asweep_ttl()

    async def erase(self, client, user):
        await client.delete_prefix(f"langgraph/store/{user}/")
        await self.sweep(self.open(client))

    def special_operation(self, random, user, name):
        filter = random.choice([None, {"is_even": True}])

        async def search(store):
            return {item.key: item.value for item in await store.asearch((user,), filter=filter)}

        return search

    async def state(self, store):
        pages = [await store.asearch((), limit=4, offset=offset) for offset in (0, 4)]
        return sorted((*item.namespace, item.key, item.value["data"]) for page in pages for item in page)

    def heap_count(self, state):
        return sum(len(data) >= VALUE_LIMIT for *_, data in state)


class Artifacts:
    prefix = "adk/"
    reference = InMemoryArtifactService
    copy = staticmethod(deepcopy)

    def open(self, client, minutes=None):
        return RaftdArtifactService(client, ttl=minutes and 60 * minutes)

    def ids(self, user, name):
        return {"app_name": "shop", "user_id": user, "session_id": None if "é" in name else "chat", "filename": name}

    async def save(self, store, user, name, data):
        part = Part(inline_data=Blob(data=data, mime_type="application/octet-stream"))
        return await store.save_artifact(**self.ids(user, name), artifact=part)

    async def load(self, store, user, name):
        part = await store.load_artifact(**self.ids(user, name))
        return part.inline_data.data if part and part.inline_data else part

    async def delete(self, store, user, name):
        await store.delete_artifact(**self.ids(user, name))

    async def sweep(self, store):
        return await store.sweep(app_name="shop")

    async def erase(self, client, user):
        await RaftdSessionService(client).user(app_name="shop", user_id=user).delete()

    def special_operation(self, random, user, name):
        ids = self.ids(user, name)
        version = random.randint(-1, 2)
        part = random.choice(
            [
                Part(text=random.choice(["", "čaj \ud800"]), thought_signature=b"\xff"),
                Part(file_data=FileData(file_uri="gs://bucket/a", mime_type="image/png")),
                {"inlineData": {"data": contents(random), "mimeType": "text/csv", "displayName": "A"}},
            ]
        )
        return random.choice(
            [
                lambda store: store.save_artifact(**ids, artifact=part, custom_metadata={"n": [version]}),
                lambda store: store.load_artifact(**ids, version=version),
                lambda store: store.list_versions(**ids),
                lambda store: store.list_artifact_keys(app_name="shop", user_id=user, session_id=ids["session_id"]),
            ]
        )

    async def state(self, store):
        state = []
        for user, name in product(USERS, NAMES):
            for each in await store.list_artifact_versions(**self.ids(user, name)):
                part = await store.load_artifact(**self.ids(user, name), version=each.version)
                state.append((user, each.canonical_uri.partition(":")[2], each.mime_type, each.custom_metadata, part))
        return state

    def heap_count(self, state):
        return len(state)


SUBJECTS = {"store": Items(), "artifacts": Artifacts()}


async def heaps(client):
    return [each.heap async for each in client.heaps.list()]


async def upload_keys(client):
    return [each.key async for each in client.list() if "uploads/" in each.key]
