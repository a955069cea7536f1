"""The error for an answer that is final."""

from ._errors import (
    Compacted,
    Conflict,
    Forbidden,
    InvalidRequest,
    LeaseHeld,
    LeaseLost,
    NotFound,
    RaftdError,
    Unauthorized,
)
from ._messages import Answer, Request

KINDS: dict[int, tuple[type[RaftdError], str]] = {
    401: (Unauthorized, "Give the client a token that is valid; `raftctl token list` shows them."),
    403: (Forbidden, "`raftctl token create` makes a token that may do more."),
    404: (NotFound, "Check the name."),
    507: (RaftdError, "Delete something, or give the cluster more room."),
}
OTHERS = (InvalidRequest, "Correct the request: it would be refused again.")


def refusal(request: Request, answer: Answer, is_unknown: bool) -> RaftdError:
    """`is_unknown` tells that an earlier attempt may have carried out the write."""
    what = f"{request.subject}: {answer.error['error']}"
    if answer.error["code"] == "lease_held":
        return LeaseHeld(f"{what}. Wait for it, or take something else.", owner=answer.error["owner"])
    if answer.error["code"] == "lease_lost":
        return LeaseLost(f"{what}. Stop the work: the next holder goes on with it.")
    if answer.status in (409, 412) and answer.error["code"] != "too_many_keys":
        # The outcome of the write itself, whichever attempt it was.
        return Conflict(f"{what}. Nothing was changed: read again, then decide anew.")
    if answer.status == 410:
        return Compacted(what, revision=answer.error.get("revision", 0))
    kind, advice = KINDS.get(answer.status, OTHERS)
    if is_unknown:
        advice += " An earlier attempt may have happened."
    return kind(f"{what}. {advice}", outcome_unknown=is_unknown)
