"""The leases of a queue's worker, which one request renews together."""

from contextlib import ExitStack, suppress
from itertools import count

from .. import _leases as leases
from .._errors import LeaseLost, RaftdError
from .._lease import LONGEST_SLEEP_SECONDS, Lease
from .._leases import Terms, this_process
from .._waits import Asking
from .holding import guarded
from .tasks import Monitor
from .transport import AsyncTransport

RETRY_SECONDS = 0.1


class LeasePool:
    def __init__(self, transport: AsyncTransport, prefix: str, ttl: float):
        self._transport = transport
        self._prefix = prefix
        self._ttl = ttl
        self._numbers = count()
        self._monitor = Monitor()
        """Guards the following attributes."""
        self._held: dict[Lease, ExitStack] = {}
        self._spares: list[Lease] = []
        self._is_closed = False

    @property
    def has_spare(self) -> bool:
        return bool(self._spares)

    async def acquire(self) -> Lease:
        """Each lease has a new name, so one whose grant was not received only expires."""
        name = f"{self._prefix}{next(self._numbers)}"
        asking = Asking(self._transport.cluster, Terms(name, this_process(), self._ttl, "", 0.0))
        lease = await self._transport.acquire(asking)
        if lease._is_nearly_over:
            lease = await self._transport.carry_out(asking.refreshed(lease))
        with self._monitor:
            if not self._is_closed:
                self._held[lease] = ExitStack()
                self._held[lease].enter_context(guarded(self._transport, lease))
        return lease

    async def take(self, after_token: int) -> Lease:
        """A lease with a higher fencing token."""
        with self._monitor:
            if (
                (spare := next(reversed(self._spares), None))
                and spare.token > after_token
                and not spare._is_nearly_over
            ):
                return self._spares.pop()
        return await self.acquire()

    def give_back(self, lease: Lease) -> None:
        with self._monitor:
            if lease in self._held:
                self._spares.append(lease)

    def drop(self, lease: Lease) -> None:
        """Stops renewing it."""
        with self._monitor:
            if lease in self._spares:
                self._spares.remove(lease)
            self._held.pop(lease, ExitStack()).close()

    async def renew_until_closed(self) -> None:
        clock = self._transport.cluster.clock
        due = clock() + self._ttl / 4
        while True:
            with self._monitor:
                await self._monitor.wait_for(lambda: self._is_closed, min(due - clock(), LONGEST_SLEEP_SECONDS))
                if self._is_closed:
                    return
                for lease in [each for each in self._held if not each.is_held]:
                    self.drop(lease)
                held = list(self._held)
            if (asked_at := clock()) >= due:
                due = asked_at + self._ttl / 4
                for start in range(0, len(held), leases.MAX_RENEWED):
                    if not await self._renew(held[start : start + leases.MAX_RENEWED]):
                        due = clock() + RETRY_SECONDS

    async def _renew(self, held: list[Lease]) -> bool:
        """It gives up before they expire, so that a lease that is lost in an outage has that as its reason."""
        asked_at = self._transport.cluster.clock()
        try:
            lost = await self._transport.call(
                leases.renew_all([(each.name, each.token) for each in held], self._ttl / 2)
            )
        except RaftdError as error:
            for lease in held:
                lease._was_refused(error)
            return False
        for lease in held:
            if lease.name in lost:
                lease._was_refused(LeaseLost(f"lease {lease.name}: it has expired or was released. Stop the work."))
            else:
                lease._was_renewed(asked_at)
        return True

    async def close(self, releases: bool) -> None:
        """A lease that is not released expires."""
        with self._monitor:
            self._is_closed = True
            self._monitor.notify_all()
            held = [lease for lease in self._held if lease.is_held]
            for lease in list(self._held):
                self.drop(lease)
        with suppress(RaftdError, RuntimeError):
            for lease in held if releases else []:
                await self._transport.call(leases.release(lease.name, lease.token, lease.seconds_left))
