"""Decisions on tool calls, from the request handler to the paused run.

The state of `CONVERSATION/@raftd/replies` has them as `decisions`, until the job has applied them all. Handlers and the
job write it only at the revision that they have read, so neither a decision nor a concurrent question is lost."""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from typing import Any

from agents import RunState, UserError

from .. import AsyncReply, Delete, NotFound, Put, SessionChanged
from .._core.arguments import check, list_of
from .._core.retries import Retries
from .._http.messages import new_key
from .._logs.writes import Write
from .._replies.ciphers import ENCRYPTED, Cipher, missing_cipher, seal_piece, unseal_piece
from .._replies.job_keys import NewJob, check_job
from .._replies.layout import initial_state, pointer_of
from .._replies.pending import DECISIONS, waiting_id
from . import _paused as paused
from ._session import RaftdSession

RETRY_REJECTED = "The call was approved and then interrupted, so it may have been executed. A retry was rejected."

Decisions = dict[str, dict[str, Any]]
"""`is_approved` and `reason` by call id. The reason is encrypted if the reply is."""


async def decide(
    session: RaftdSession,
    decisions: Mapping[str, bool],
    *,
    reason: str | None = None,
    cipher: Cipher | None = None,
    reply_id: str | None = None,
    keys: Sequence[Put | Delete] = (),
    job: NewJob | None = None,
    keep_partial: bool = False,
    timeout: float = 60.0,
    log_ttl: float = 3600.0,
) -> AsyncReply | None:
    """Approves or rejects tool calls by their id. Returns the reply whose `stream_reply` job continues the run, or None
    if a call is not pending, was decided the other way, or a newer question exists. The model gets the `reason`. A
    question that arrives later waits for the returned reply. `cipher` is that of `replies`.

    While the reply to an earlier decision is open, that reply is returned and takes this one too. Otherwise a reply
    starts, with `reply_id` or a random id, and queues `job`. `keys` are written with the decision. The rest is as in
    `Reply.start`.

    Raises Conflict if the calls are pending, but a reply from `replies.resume` stays open for 5 seconds."""
    paused.check_unwrapped(session)
    replies = session.replies(cipher=cipher)
    wanted = checked(decisions, reason, cipher)
    keys = list_of("keys", keys, Put | Delete, "Put or Delete")
    check_job(job)
    state = initial_state(keep_partial, timeout, log_ttl) | {"decided": True}
    reply = replies.reply(new_key() if reply_id is None else reply_id)
    pointer = paused.pointer(session)
    retries = Retries(pointer._transport.cluster, f"decide tool calls of session {session.name}")
    while True:
        await replies.current_reply()  # settles one that has ended
        seen = await pointer.read(last=1, empty_if_absent=True)
        current = pointer_of(seen.state)
        head = await paused.pending_head(session)
        pending = [call[0] for call in head.get("calls", [])]
        if reason and cipher is None and (head.get("is_encrypted") or seen.state.get(DECISIONS, {}).get(ENCRYPTED)):
            raise missing_cipher(session.name)
        with suppress(SessionChanged):
            if current and (record := _record_of(seen.state, current)):
                # While the job runs a tool, the other calls are pending but may not be listed.
                calls = wanted | record["calls"]
                if any(
                    id not in pending + record["pending"] or calls[id]["is_approved"] != decisions[id] for id in wanted
                ):
                    return None
                if calls != record["calls"]:
                    if waiting_id(seen.state):
                        return None
                    record |= {"calls": calls, "pending": sorted({*record["pending"], *wanted})}
                    await pointer.write(set={DECISIONS: record}, keys=keys, if_revision=seen.revision)
                return replies.reply(current)
            if waiting_id(seen.state):
                return None
            if not wanted.keys() <= set(pending) or current not in (None, head.get("reply")):
                if (await pointer.read(last=1, empty_if_absent=True)).revision == seen.revision:
                    if not (current and wanted.keys() <= set(pending) and await replies._is_decision(current)):
                        return None
                    if not await replies._ends_soon(current):
                        raise replies._busy(current)
            elif current is None or not await replies._ends_soon(current):
                if reply.id == current or await replies._status(reply.id) not in ("open", "gone"):
                    raise ValueError(f"reply {reply.name}: it has had its run. Pass a new reply_id, or none.")
                record = {"reply": reply.id, "calls": wanted, "pending": pending, ENCRYPTED: head["is_encrypted"]}
                write = Write(set={DECISIONS: record}, keys=keys)
                await pointer._transport.run(reply._log.start(write, state, log_ttl, seen.revision, False, job))
                return reply
        await pointer._transport.execute(retries.pause())


def checked(decisions: Mapping[str, bool], reason: str | None, cipher: Cipher | None) -> Decisions:
    check(reason=reason)
    if not (
        isinstance(decisions, Mapping) and decisions and all(isinstance(each, bool) for each in decisions.values())
    ):
        raise TypeError("decisions must map at least one call id to True or False")
    stored = reason and seal_piece(cipher, reason)
    return {id: {"is_approved": is_approved, "reason": stored} for id, is_approved in decisions.items()}


async def take(held: RaftdSession, reply: AsyncReply, applied: Collection[str]) -> Decisions:
    """Returns the reply's other decisions. If there are none, it accepts no more."""
    pointer = paused.pointer(held)
    while (seen := await pointer.info()) and (record := _record_of(seen.state or {}, reply.id)):
        if others := {id: each for id, each in record["calls"].items() if id not in applied}:
            return others
        with suppress(SessionChanged):
            await pointer.write(unset=DECISIONS, if_revision=seen.revision, lease=reply.lease)
            break
    return {}


async def apply(
    held: RaftdSession, state: RunState[Any, Any] | None, decisions: Decisions, cipher: Cipher | None
) -> RunState[Any, Any]:
    pending = {each.call_id: each for each in state.get_interruptions()} if state else {}
    if state is None or not decisions.keys() <= pending.keys():
        raise NotFound(f"session {held.name}: these tool calls are not pending. List the approvals again.")
    interrupted = await paused.record_approvals(held, [id for id, each in decisions.items() if each["is_approved"]])
    for id, decision in decisions.items():
        call = pending[id]
        reason = f" Reason: {unseal_piece(cipher, decision['reason'])}" if decision["reason"] else ""
        if not decision["is_approved"]:
            message = RETRY_REJECTED if id in interrupted else "The call was rejected." if reason else None
            state.reject(call, rejection_message=message and message + reason)
            continue
        state.approve(call)
        if reason:
            # The SDK rejects input for a run that may end without another model call.
            with suppress(UserError):
                state.add_input(f"The call of {call.name} was approved.{reason}")
    return state


def _record_of(state: Mapping[str, Any], reply: str) -> dict[str, Any] | None:
    record: dict[str, Any] = state.get(DECISIONS, {})
    return record if record.get("reply") == reply else None
