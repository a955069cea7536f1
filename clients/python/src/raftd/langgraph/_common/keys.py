"""Where threads are stored, below `langgraph/`. ADDRESS is {thread}/{namespace}/{checkpoint}.

A thread on keys, as releases up to 0.11 wrote it:

    checkpoints/{thread}/{namespace}/0b704040~   the head: it names the newest checkpoint, and is listed first
    checkpoints/ADDRESS                          a Summary. Its revision is the checkpoint's place in the order
    attachments/ADDRESS/state                    the checkpoint with its small values
    attachments/ADDRESS/writes/{task}            the writes of one task to it
    attachments/ADDRESS/parts/{name}/{number}    a part of a large state, or of large writes
    threads/{thread}/values/{name}/{number}      a part of a channel's value, which checkpoints share
    threads/{thread}/uploads/{upload}            empty: parts named {upload}-… still wait for their checkpoint
    threads/{thread}/writer                      the exclusive run that wrote last; empty after any other
    threads/{thread}/turn                        empty: somebody deletes from the thread, or copies into it
    expiries/{thread}                            when the thread may be swept, in seconds since 1970
    runs/{run}/ADDRESS                           empty: the run made the checkpoint

A thread in a log is the session `langgraph/{thread}`, and has only these keys:

    checkpoints/{thread}//0b7040400b704040~      empty: the marker, which is listed before the head
    deadlines/{thread}                           when the thread may be swept
    runs/{run}/{thread}//0b704040~               empty: the run made checkpoints in the log
    threads/{thread}/runs/{run}                  empty: the same, for a deletion of the thread
    layout                                       of no thread: some thread has had a log, so listings need their rule

A part whose {number} is `heap` is an empty marker: all the bytes are in the heap that is named like this key.
Release 0.3 stored a whole checkpoint in the place of its summary, and beside it only writes, parts and runs.
Threads, namespaces, tasks and runs are percent-encoded. Checkpoints are encoded so that the greatest id comes first.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from hashlib import sha256
from typing import Any
from urllib.parse import quote

from langchain_core.runnables import RunnableConfig

from ..._adapters.conversations import unescaped

LONGEST_KEY = 1024
"""The bytes that raftd allows."""
LONGEST_NAME = 512
"""Of a heap or a log."""

HEAD = "\U0010ffff"
"""What a head has in the place of a checkpoint's id: greater than any."""

MARKER = HEAD + HEAD

EXPIRIES_PREFIX = "langgraph/expiries/"
DEADLINES_PREFIX = "langgraph/deadlines/"
LAYOUT_KEY = "langgraph/layout"
LOGS_PREFIX = "langgraph/"
_INVERTED = bytes(reversed(range(256)))


@dataclass(frozen=True)
class Address:
    """The place of a checkpoint."""

    thread: str
    namespace: str
    checkpoint: str

    @classmethod
    def of_key(cls, key: str) -> "Address":
        """The address in the key of a checkpoint, an attachment or a run."""
        _, kind, *segments = key.split("/")
        thread, namespace, checkpoint = segments[1:] if kind == "runs" else segments[:3]
        return cls(unescaped(thread), unescaped(namespace), _decoded_greatest_first(checkpoint))

    @classmethod
    def of_config(cls, config: RunnableConfig) -> "Address":
        """The address that LangGraph asks for: that of the head, if it names no checkpoint."""
        place = config["configurable"]
        return cls(str(place["thread_id"]), place.get("checkpoint_ns") or "", str(place.get("checkpoint_id") or HEAD))

    def at(self, checkpoint: str) -> "Address":
        """The address of another checkpoint in the same namespace."""
        return Address(self.thread, self.namespace, checkpoint)

    @property
    def config(self) -> RunnableConfig:
        return {
            "configurable": {
                "thread_id": self.thread,
                "checkpoint_ns": self.namespace,
                "checkpoint_id": self.checkpoint,
            }
        }


def checkpoint_key(address: Address) -> str:
    return _key("checkpoints", *_segments(address))


def before_checkpoint_key(address: Address) -> str:
    """The `start_after` of a listing that begins at this checkpoint."""
    return checkpoint_key(address).removesuffix("~") + "}"


def head_key(address: Address) -> str:
    return checkpoint_key(address.at(HEAD))


def checkpoints_prefix(thread: str | None = None, namespace: str | None = None) -> str:
    """The beginning of the keys of all checkpoints, of those of a thread, or of a namespace in it."""
    names = [] if thread is None else [thread] if namespace is None else [thread, namespace]
    return _key("checkpoints", *map(encoded, names), "")


def attachments_prefix(address: Address) -> str:
    return _key("attachments", *_segments(address), "")


def attachments_prefix_of(checkpoints: str) -> str:
    """The prefix of the attachments of the checkpoints with this prefix."""
    return _key("attachments", checkpoints.removeprefix(checkpoints_prefix()))


def namespace_attachments_prefix(address: Address) -> str:
    return _key("attachments", encoded(address.thread), encoded(address.namespace), "")


def thread_attachments_prefix(thread: str) -> str:
    return _key("attachments", encoded(thread), "")


def writes_prefix(address: Address) -> str:
    return _key("attachments", *_segments(address), "writes", "")


def state_key(address: Address) -> str:
    return _key("attachments", *_segments(address), "state")


def part_keys(address: Address, name: str, count: int | None) -> list[str]:
    return [_key("attachments", *_segments(address), "parts", name, number) for number in _numbers(count)]


def value_keys(thread: str, name: str, count: int | None) -> list[str]:
    return [_key("threads", encoded(thread), "values", name, number) for number in _numbers(count)]


def is_marker(key: str) -> bool:
    """Whether the key stands for a heap."""
    *_, kind, _, number = key.split("/")
    return kind in ("parts", "values") and number == "heap"


def values_prefix(thread: str) -> str:
    return _key("threads", encoded(thread), "values", "")


def heap_of(marker: str) -> str:
    """The name of the marker's heap: its key, shortened by a hash if it must be."""
    return _shortened(marker)


def uploads_prefix(thread: str) -> str:
    return _key("threads", encoded(thread), "uploads", "")


def upload_of_part(key: str) -> str:
    """The upload that has stored this part of a value or of an attachment."""
    return key.split("/")[-2].split("-")[0]


def writer_key(thread: str) -> str:
    return _key("threads", encoded(thread), "writer")


def turn_key(thread: str) -> str:
    return _key("threads", encoded(thread), "turn")


def expiry_key(thread: str) -> str:
    return _key("expiries", encoded(thread))


def last_name(key: str) -> str:
    """The thread, run or task with which the key ends."""
    return unescaped(key.rpartition("/")[2])


def run_key(run: str, address: Address) -> str:
    return _key("runs", encoded(run), *_segments(address))


def run_prefix(run: str) -> str:
    return _key("runs", encoded(run), "")


def log_name(thread: str) -> str:
    return _shortened(LOGS_PREFIX + encoded(thread))


def thread_of_log(name: str, state: Mapping[str, Any]) -> str | None:
    """None if no thread can have a log with this name."""
    try:
        thread = unescaped(str(state["thread"])) if len(name) == LONGEST_NAME and "thread" in state else last_name(name)
    except UnicodeDecodeError:
        return None
    return thread if log_name(thread) == name else None


def marker_key(thread: str) -> str:
    return checkpoint_key(Address(thread, "", MARKER))


def deadline_key(thread: str) -> str:
    return _key("deadlines", encoded(thread))


def log_run_keys(thread: str, run: str) -> tuple[str, str]:
    return run_key(run, Address(thread, "", HEAD)), _key("threads", encoded(thread), "runs", encoded(run))


def log_runs_prefix(thread: str) -> str:
    return _key("threads", encoded(thread), "runs", "")


def _shortened(name: str) -> str:
    if len(name) <= LONGEST_NAME:
        return name
    digest = sha256(name.encode()).hexdigest()
    return name[: LONGEST_NAME - len(digest)] + digest


def _key(*segments: str) -> str:
    key = "/".join(["langgraph", *segments])
    if len(key) > LONGEST_KEY:
        raise ValueError(
            f"the key {key[:100]}… has {len(key)} bytes and raftd allows {LONGEST_KEY}: "
            "choose a shorter thread_id, or nest fewer subgraphs"
        )
    return key


def _numbers(count: int | None) -> list[str]:
    """The ends of the keys of so many parts. None: of the marker of a heap."""
    return ["heap"] if count is None else [f"{number:06}" for number in range(count)]


def _segments(address: Address) -> tuple[str, str, str]:
    return encoded(address.thread), encoded(address.namespace), _greatest_first(address.checkpoint)


def encoded(text: str) -> str:
    """Some programs have numbers for threads: so the text may be one."""
    return quote(str(text), safe=":|", errors="surrogatepass")


def _greatest_first(checkpoint: str) -> str:
    """raftd lists keys in rising order, so each byte is turned round. The tilde sorts after every digit, for ids of
    different lengths."""
    return checkpoint.encode().translate(_INVERTED).hex() + "~"


def _decoded_greatest_first(segment: str) -> str:
    return bytes.fromhex(segment.rstrip("~")).translate(_INVERTED).decode()
