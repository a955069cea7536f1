"""Jobs in each state, created over HTTP."""

import json
from urllib.parse import quote

from .world import Filler

LEASE_TTL = 86_400


class Queue:
    def __init__(self, filler: Filler, name: str):
        self._filler = filler
        self._path = f"/v1/queues/{quote(name, safe='')}"

    def add(self, *ids: str, data: object = None, delay: float = 0) -> None:
        jobs = [{"id": each, "data": data, "delay": delay} for each in ids]
        self._filler.write("POST", f"{self._path}/jobs", {"jobs": jobs})

    def run(self, *ids: str, worker: str = "worker-1", data: object = None) -> dict[str, int]:
        """Adds jobs, and claims them. No other job may be due. Returns their fencing tokens by id."""
        self.add(*ids, data=data)
        claim = {"worker": worker, "count": len(ids), "concurrency": 1000, "lease_ttl": LEASE_TTL}
        jobs = json.loads(self._filler.write("POST", f"{self._path}/claim", claim))["jobs"]
        assert {job["id"] for job in jobs} == set(ids)
        return {job["id"]: job["lease"]["token"] for job in jobs}

    def report(self, tokens: dict[str, int], result: str, **more: object) -> None:
        outcomes = [{"id": each, "token": token, "result": result, **more} for each, token in tokens.items()]
        self._filler.write("POST", f"{self._path}/claim", {"worker": "worker-1", "count": 0, "outcomes": outcomes})

    def fail(self, *ids: str, reason: str = "no such user", data: object = None) -> None:
        self.report(self.run(*ids, data=data), "fatal", reason=reason)


def fill_queues(filler: Filler) -> None:
    """Jobs in each state, of which two have failed."""
    chat, mail = Queue(filler, "chat"), Queue(filler, "mail")
    chat.run("openai/ada%2Fchat-7/r-41", worker="web-2-4711-a1b2", data={"chat": "ada/chat-7"})
    mail.fail("welcome/bob", reason="SMTPRecipientsRefused: 550 no such user", data={"to": "bob@example.com"})
    mail.fail("invoice/2291", reason=f"Traceback (most recent call last):\n{'  in render' * 20}\nKeyError: 'total'")
    mail.report(mail.run("digest/eve"), "error", reason="ConnectionError: the relay is unreachable", delay=3000)
    mail.run("welcome/ada", "welcome/cy", worker="mailer-1-880-9f3c")
    mail.add("welcome/dan", "welcome/eve")
