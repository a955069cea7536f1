"""The error for an answer that is final."""

from .._base.errors import (
    Compacted,
    Conflict,
    Forbidden,
    InvalidRequest,
    LeaseHeld,
    LeaseLost,
    LogClosed,
    LogHasWriter,
    LogReset,
    LogTrimmed,
    NotFound,
    OutcomeErased,
    RaftdError,
    Unauthorized,
    WriterLost,
)
from .._http.messages import Answer, Request

KINDS: dict[int, tuple[type[RaftdError], str]] = {
    401: (Unauthorized, "Pass a valid token to the client; `raftctl token list` lists the tokens."),
    403: (Forbidden, "Create a token with this permission: see `raftctl token create`."),
    404: (NotFound, "Check the name."),
    507: (RaftdError, "Enlarge the nodes' disks, or remove files from them that are not raftd's."),
}
QUOTA_EXCEEDED = (RaftdError, "Delete data, or increase the cluster's capacity.")
"""Only here does a delete work. On a full disk it is rejected like any other write."""
CODES: dict[str, tuple[type[RaftdError], str]] = {
    "log_closed": (LogClosed, "Nothing was changed."),
    "log_has_writer": (LogHasWriter, "Nothing was changed."),
    "log_reset": (LogReset, "Call follow() again without `after`."),
    "writer_lost": (WriterLost, "Pass `wait` to wait for a successor."),
}
OTHERS = (InvalidRequest, "Correct the request: a retry would be rejected too.")


def refusal(request: Request, answer: Answer, is_unknown: bool) -> RaftdError:
    """`is_unknown` tells that the write may have been applied: by an earlier attempt, or behind a proxy's page."""
    what = f"{request.subject}: {answer.error['error']}"
    if answer.error["code"] == "lease_held":
        return LeaseHeld(f"{what}. Wait until it is released or expires.", owner=answer.error["owner"])
    if answer.error["code"] == "lease_lost":
        return LeaseLost(f"{what}. Stop the work: the next holder will resume it.")
    if answer.error["code"] == "log_trimmed":
        return LogTrimmed(what, first_index=answer.error["first_index"])
    if answer.error["code"] == "outcome_erased":
        return OutcomeErased(f"{what}. Read the current state.", outcome_unknown=True)
    if answer.error["code"] in CODES:
        kind, advice = CODES[answer.error["code"]]
        return kind(f"{what}. {advice}")
    if answer.status in (409, 412) and is_unknown and not answer.error["code"]:
        return Conflict(f"{what}. The write may have been applied: read before you retry.", outcome_unknown=True)
    if answer.status in (409, 412) and answer.error["code"] != "too_many_keys":
        # The outcome of the write itself, whichever attempt it was.
        return Conflict(f"{what}. Nothing was changed: read the current state before you retry.")
    if answer.status == 410 and answer.error["code"]:
        return Compacted(what, revision=answer.error.get("revision", 0))
    kind, advice = QUOTA_EXCEEDED if answer.error["code"] == "quota_exceeded" else KINDS.get(answer.status, OTHERS)
    if is_unknown:
        advice += " The write may have been applied."
    error = kind(f"{what}. {advice}", outcome_unknown=is_unknown)
    error._fields = answer.error
    if isinstance(error, InvalidRequest):
        error.code = answer.error["code"]
    return error
