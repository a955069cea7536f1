"""The rules of docs/agents/jobs.md, as episodes that run on a fleet of workers.

1. No job is lost, and at most one worker holds it.
2. A failing job is retried, and then set aside with its reply. An outage uses up no attempts.
3. A fatal job takes no others with it.
4. A stopping worker takes no new job, and hands the rest back without counting an attempt.
5. A reply whose job is queued does not time out.
6. A time limit or a cancellation ends exactly its attempt, and fences the handler.

Each episode ends with `audit`, which checks what must hold after any faults."""

import signal
import time
from collections.abc import Callable
from itertools import pairwise
from typing import Any

from raftd import FailedJob, LeaseLost

from .fleet import ATTEMPTS, KINDS, LEASE_TTL, Fleet, Violation, require

ALWAYS = 1000
"""As the number of attempts that fail."""
TIMEOUT = 0.2
"""Of replies."""
DIED = "its worker died or stalled"


class Judge:
    def __init__(self, fleet: Fleet):
        self.fleet = fleet
        self.random = fleet.random
        self.jobs: dict[str, dict[str, Any]] = {}
        self.public_reasons = ["KeyError", DIED]

    def add(self, is_reply: bool = False, **data: Any) -> str:
        """Twice, as after a double click, if no worker can have finished it in between."""
        fleet, id = self.fleet, f"job-{len(self.jobs)}"
        for _ in range(1 if fleet.workers and not is_reply else 2):
            if is_reply:
                data["chat"] = f"{fleet.queue.name}/{id}"
                reply = fleet.client.session(data["chat"]).reply("r")
                reply.start(append=["question"], job=fleet.queue.job(data, id=id), timeout=TIMEOUT)
            else:
                require(
                    fleet.queue.add(data, id=id) == (id not in self.jobs), 1, f"{id} was added twice, or not at all"
                )
            self.jobs[id] = data
        return id

    def started(self, job: str, times: int = 1) -> dict[str, Any]:
        def probe() -> list[dict[str, Any]]:
            is_drained = self.fleet.is_drained()
            starts = self.fleet.events("start", job=job)
            require(len(starts) >= times or not is_drained, 1, f"{job} is lost")
            return starts[times - 1 :]

        return self.fleet.until(1, f"run {times} of {job}", probe)[0]

    # Episodes. `kind` is that of the worker under test.

    def stall(self, kind: str) -> None:
        fleet = self.fleet
        job = self.add(held=True, fenced=True)
        worker = fleet.start(kind)
        first = self.started(job)
        worker.send_signal(signal.SIGSTOP)
        runs = len(fleet.events("start", job=job))
        fleet.start(self.random.choice(KINDS))
        require(self.started(job, runs + 1)["attempt"] > first["attempt"], 2, "a stall was not counted")
        self.require_fenced(first["claim"])
        worker.send_signal(signal.SIGCONT)
        fleet.until(1, "the stale handler to be cancelled", lambda: fleet.events("cancelled", job=job, pid=worker.pid))
        fleet.release(job)

    def require_fenced(self, claim: str) -> None:
        try:
            self.fleet.client.put("stale", "", lease=claim)
        except LeaseLost:
            return
        raise Violation(1, "a former holder can still write")

    def failure(self, kind: str) -> None:
        for is_reply in False, True:
            self.add(is_reply, fails=ALWAYS, fenced=True)
            self.add(is_reply, fails=ATTEMPTS - 1)
        self.fleet.start(kind, lease_ttl=30, backoff=1)
        self.fleet.until(2, "the queue to drain", self.fleet.is_drained)
        for job in self.jobs:
            starts, errors = self.fleet.events("start", job=job), self.fleet.events("raised", job=job)
            require([each["attempt"] for each in starts] == [1, 2, 3], 2, f"{job} had the runs {starts}")
            for number, (error, retry) in enumerate(zip(errors, starts[1:], strict=False)):
                require(retry["at"] - error["at"] >= 2**number - 0.002, 2, f"{job} had no backoff")
            for claim in filter(None, (each["claim"] for each in starts)):
                self.require_fenced(claim)

    def outage(self, kind: str) -> None:
        fleet = self.fleet
        jobs = [self.add(is_reply, held=True, fenced=True) for is_reply in (False, True)]
        fleet.start(kind, attempts=1, lease_ttl=2 * LEASE_TTL)
        for job in jobs:
            self.started(job)
        second = fleet.start(self.random.choice(KINDS), attempts=1, lease_ttl=2 * LEASE_TTL)
        fleet.until(2, "the second worker", lambda: fleet.events("ready", pid=second.pid))
        fleet.outage(lambda: all(fleet.events("cancelled", job=job) for job in jobs))
        for job in jobs:
            require(self.started(job, 2)["attempt"] == 1, 2, f"an outage has used up an attempt of {job}")
        fleet.release(*jobs)

    def fatal(self, kind: str) -> None:
        shapes: list[dict[str, Any]] = [{"fatal": True, "steps": 6}, *[{"steps": 30}] * 4]
        self.random.shuffle(shapes)
        for shape in shapes:
            self.add(self.random.random() < 0.5, **shape)
        self.fleet.start(kind)
        self.fleet.until(3, "the queue to drain", self.fleet.is_drained)
        failed = [job.id for job in self.fleet.queue.failed()]
        require([self.jobs[job].get("fatal") for job in failed] == [True], 3, f"{failed} were set aside")

    def deployment(self, kind: str) -> None:
        fleet = self.fleet
        short, long = self.add(held=True, fenced=True), self.add(held=True, fenced=True)
        # A job that is not handed back would wait for longer than the judge.
        worker = fleet.start(kind, lease_ttl=600, grace=5)
        claim = self.started(long)["claim"]
        self.started(short)
        fleet.stop(worker)
        fleet.until(4, "the worker to get the signal", lambda: fleet.events("stopping"))
        late = self.add(steps=1)
        fleet.release(short)
        fleet.until(4, "the worker to exit", lambda: worker.poll() is not None)
        require(not fleet.events("start", job=late), 4, "a stopping worker has taken a job")
        require(fleet.events("done", job=short), 4, "a job had no grace period")
        stats = fleet.queue.stats()
        require((stats.waiting, stats.running, stats.workers) == (2, 0, 0), 4, f"a stopped worker has left {stats}")
        self.require_fenced(claim)
        fleet.start(self.random.choice(KINDS))
        require(self.started(long, 2)["attempt"] == 1, 4, "a stop has used up an attempt")
        fleet.release(long)

    def backlog(self, kind: str) -> None:
        fleet = self.fleet
        front = self.add(held=True)
        chat = self.jobs[self.add(is_reply=True)]["chat"]
        fleet.start(self.random.choice(KINDS), concurrency=1)
        self.started(front)
        time.sleep(TIMEOUT)
        # The cluster's clock advances with its writes.
        fleet.client.put("clock", "")
        fleet.spawn(kind, {"read": chat})
        (read,) = fleet.until(5, "the reader", lambda: fleet.events("read"))
        require(read["status"] == "open", 5, f"a queued reply is {read['status']}")
        fleet.release(front)

    def time_limit(self, kind: str) -> None:
        fleet = self.fleet
        job = self.add(self.random.random() < 0.5, held=True, fenced=True)
        worker = fleet.start(kind, lease_ttl=600, timeout=1, attempts=ALWAYS)
        claim = self.started(job)["claim"]
        require(self.started(job, 2)["attempt"] == 2, 6, "a time limit was not counted")
        self.require_fenced(claim)
        fleet.until(6, "the late handler to be cancelled", lambda: fleet.events("cancelled", job=job, pid=worker.pid))
        fleet.release(job)

    def cancellation(self, kind: str) -> None:
        """The id of the cancelled job is a prefix of the other's."""
        fleet = self.fleet
        other = self.add(held=True, fenced=True)
        fleet.queue.add({"held": True, "fenced": True}, id="job")
        fleet.start(kind, lease_ttl=2 * LEASE_TTL)
        claim = self.started("job")["claim"]
        self.started(other)
        require(fleet.queue.cancel("job"), 6, "a running job was not found")
        self.require_fenced(claim)
        fleet.until(6, "the handler to be cancelled", lambda: fleet.events("cancelled", job="job"))
        fleet.release(other)
        fleet.until(6, "the queue to drain", fleet.is_drained)
        require(len(fleet.events("start", job="job")) == 1, 6, "a cancelled job has run again")

    def storm(self, rounds: int) -> None:
        """Each round has every kind of fault, in random order and with random jobs."""
        fleet, random = self.fleet, self.random
        # A worker may die between setting a job aside and failing its reply.
        self.public_reasons.append("no job has worked on it")
        for kind in KINDS:
            fleet.start(kind, grace=0.3)
        faults: list[Callable[[], None]] = [self._kill, self._pause, self._deploy, fleet.kill_leader, self._add_fatal]
        for _ in range(rounds):
            for fault in random.sample(faults, len(faults)):
                # On a busy machine, workers would otherwise be killed faster than they start.
                self.started(self.add(steps=20, fenced=True))
                for _ in range(random.randint(3, 12)):
                    shape = {"steps": random.randint(0, 10), "fails": random.choice([0, 0, 0, 1, ALWAYS])}
                    self.add(random.random() < 0.3, fenced=random.random() < 0.5, **shape)
                fault()

    def _kill(self) -> None:
        self.random.choice(list(self.fleet.workers)).kill()

    def _pause(self) -> None:
        worker = self.random.choice(list(self.fleet.workers))
        worker.send_signal(signal.SIGSTOP)
        time.sleep(self.random.uniform(0.5, 2 * LEASE_TTL))
        worker.send_signal(signal.SIGCONT)

    def _deploy(self) -> None:
        worker, (kind, settings) = self.random.choice(list(self.fleet.workers.items()))
        if worker.poll() is None:
            self.fleet.stop(worker)
            self.fleet.start(kind, **settings)

    def _add_fatal(self) -> None:
        self.add(self.random.random() < 0.5, fatal=True, steps=2)

    # The audit

    def audit(self) -> None:
        fleet = self.fleet
        fleet.until(1, "the queue to drain", fleet.is_drained)
        # A worker fails a reply just after it has set the job aside.
        for worker in list(fleet.workers):
            fleet.stop(worker)
            fleet.until(4, "a worker to exit", lambda worker=worker: worker.poll() is not None)  # type: ignore[misc]
        fleet.supervise()
        failed = {job.id: job for job in fleet.queue.failed()}
        for job, data in self.jobs.items():
            self._audit_job(job, data, failed.get(job))
            if "chat" in data:
                self._audit_reply(job, data["chat"], job in failed)
        stored = [each.key for each in fleet.client.list(f"queues/{fleet.queue.name}/jobs/")]
        require(len(stored) == len(failed), 1, f"{stored} are stored, but only {list(failed)} have failed")

    def _audit_job(self, job: str, data: dict[str, Any], failed: FailedJob | None) -> None:
        events = self.fleet.events
        tokens = [entry.data for entry in self.fleet.client.session(f"trace/{self.fleet.queue.name}/{job}").entries()]
        require(all(older <= newer for older, newer in pairwise(tokens)), 1, f"{job} had two holders: {tokens}")
        if failed is None:
            # A rerun may find its reply complete.
            require(events("done", job=job) or "chat" in data, 1, f"{job} is lost")
        elif failed.reason == DIED:
            require(self._ran_alone(job, failed.attempts), 3, f"{job} was set aside for a death among other jobs")
        else:
            require("secret" in failed.reason, 2, f"{job} was set aside for {failed.reason}")
            require(len(events("raised", job=job)) >= ATTEMPTS, 2, f"{job} was set aside early")

    def _ran_alone(self, job: str, attempt: int) -> bool:
        """Also true if the worker died between the claim and the handler."""
        if not (starts := self.fleet.events("start", job=job, attempt=attempt)):
            return True
        last = starts[-1]
        running: set[str] = set()
        has_begun = False
        for event in self.fleet.events(pid=last["pid"]):
            has_begun |= event == last
            if event["event"] == "start":
                running.add(event["job"])
            elif "job" in event:
                running.discard(event["job"])
            if has_begun and job in running and len(running) > 1:
                return False
        return True

    def _audit_reply(self, job: str, name: str, has_failed: bool) -> None:
        chat = self.fleet.client.session(name)
        outcome = chat.reply("r").read()
        messages = [entry.data for entry in chat.entries()]
        if not has_failed or outcome.status == "complete":
            require(outcome.status == "complete", 5, f"the reply of {job} is {outcome}")
            require(messages == ["question", {"role": "assistant", "content": "answer"}], 1, f"{job} stored {messages}")
        else:
            require((outcome.status, messages) == ("failed", ["question"]), 2, f"the reply of {job} is {outcome}")
            require(outcome.reason in self.public_reasons, 2, f"the reply of {job} has failed for {outcome.reason}")
