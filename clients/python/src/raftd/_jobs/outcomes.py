"""What becomes of a job after an attempt."""

from dataclasses import dataclass
from random import uniform
from traceback import format_exception_only

from .._arguments import check
from .._errors import LeaseLost, ReplyEnded, ReplyError, Unavailable
from .._replies import public_reason
from .layout import Progress

DEATHS_BEFORE_ISOLATION = 2
MAX_BACKOFF_SECONDS = 3600.0
OUTAGE_DELAY_SECONDS = 1.0
MAX_REASON_CHARACTERS = 1000
DIED = "its worker died or stalled"
UNDECODABLE = "the job cannot be decoded"


@dataclass(frozen=True)
class Settings:
    """The arguments of `work`."""

    concurrency: int
    attempts: int
    lease_ttl: float
    backoff: float
    grace: float

    def __post_init__(self) -> None:
        check(concurrency=self.concurrency, attempts=self.attempts, writer_lease_ttl=self.lease_ttl)
        check(backoff=self.backoff, grace=self.grace)
        for name, least in {"concurrency": 1, "attempts": 1, "lease_ttl": 1, "backoff": 0, "grace": 0}.items():
            if not getattr(self, name) >= least:
                raise ValueError(f"{name} must be at least {least}, not {getattr(self, name)}")


@dataclass(frozen=True)
class Complete:
    """The job is deleted."""


@dataclass(frozen=True)
class Requeue:
    """The job waits again. Without a delay, it keeps its position."""

    failures: int
    deaths: int
    delay: float = 0.0


@dataclass(frozen=True)
class SetAside:
    """The job is kept as failed."""

    failures: int
    deaths: int
    reason: str
    public_reason: str
    """For the readers of its reply."""


Outcome = Complete | Requeue | SetAside


def needs_isolation(progress: Progress) -> bool:
    return progress.deaths >= DEATHS_BEFORE_ISOLATION


def handed_back(progress: Progress, delay: float = 0.0) -> Requeue:
    return Requeue(progress.failures, progress.deaths, delay)


def undecodable(progress: Progress) -> SetAside:
    return SetAside(progress.failures, progress.deaths, UNDECODABLE, UNDECODABLE)


def after_death(progress: Progress, settings: Settings) -> Outcome:
    """Its lease has expired while the cluster was available."""
    if needs_isolation(progress) and not progress.alone:
        # It was still waiting for the worker's other jobs.
        return handed_back(progress)
    deaths = progress.deaths + 1
    if progress.alone and progress.failures + deaths >= settings.attempts:
        return SetAside(progress.failures, deaths, DIED, DIED)
    return Requeue(progress.failures, deaths)


def after_handler(progress: Progress, error: BaseException | None, settings: Settings) -> Outcome:
    """The handler has ended while it held its lease. Deaths do not count here: other jobs may have caused them."""
    if error is None or isinstance(error, ReplyEnded):
        return Complete()
    is_final = isinstance(error, ReplyError)
    if not is_final and is_outage(error):
        return handed_back(progress, OUTAGE_DELAY_SECONDS)
    failures = progress.failures + 1
    if is_final or failures >= settings.attempts:
        reason = "".join(format_exception_only(error)).strip()[:MAX_REASON_CHARACTERS]
        return SetAside(failures, progress.deaths, reason, public_reason(error))
    delay = settings.backoff * 2 ** min(progress.failures, 64) * uniform(1.0, 1.25)
    return Requeue(failures, progress.deaths, min(delay, MAX_BACKOFF_SECONDS))


def is_outage(error: BaseException | None) -> bool:
    """Whether the error, or one that caused it, says that no node responded."""
    pending = [error]
    seen = set()
    while pending:
        if (each := pending.pop()) is None or id(each) in seen:
            continue
        seen.add(id(each))
        if isinstance(each, Unavailable) or (isinstance(each, LeaseLost) and isinstance(each.__cause__, TimeoutError)):
            return True
        pending.append(each.__cause__ or each.__context__)
        pending += each.exceptions if isinstance(each, BaseExceptionGroup) else ()
    return False
