"""Network namespaces with one TUN device. They have no name, so the kernel removes one with its last user."""

import ctypes
import fcntl
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

CLONE_NEWNET = 0x40000000
TUNSETIFF = 0x400454CA
IFF_TUN, IFF_NO_PI = 0x0001, 0x1000
DEVICE = "tun0"

_libc = ctypes.CDLL(None, use_errno=True)


class Namespace:
    """Creating one does not move the caller. Raises OSError without the privileges or /dev/net/tun."""

    def __init__(self) -> None:
        with ExitStack() as files, _returning():
            _check(_libc.unshare(CLONE_NEWNET), "unshare")
            self._file = _open_current()
            files.callback(os.close, self._file)
            self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
            """Reads the IP packets that leave the namespace, and writes those that enter it."""
            files.callback(os.close, self.device)
            fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
            self._files = files.pop_all()

    def close(self) -> None:
        self._files.close()

    @property
    def launcher(self) -> tuple[str, ...]:
        """The words in front of a command that runs in it."""
        return "nsenter", f"--net=/proc/{os.getpid()}/fd/{self._file}", "--"

    def configure(self, *commands: str) -> None:
        """Runs commands of ip(8) in it."""
        subprocess.run([*self.launcher, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Moves the calling thread into it for a `with`. Threads and processes that it starts meanwhile stay there."""
        with _returning():
            _check(_libc.setns(self._file, CLONE_NEWNET), "setns")
            yield


def obstacle() -> str | None:
    """The reason why this process cannot create a namespace, if there is one."""
    try:
        Namespace().close()
    except OSError as error:
        return f"needs root, network namespaces and /dev/net/tun ({error})"
    return None


@contextmanager
def _returning() -> Iterator[None]:
    """Returns the calling thread to its present namespace."""
    home = _open_current()
    try:
        # Root of a user namespace may be allowed to leave, but not to return.
        _check(_libc.setns(home, CLONE_NEWNET), "setns")
        try:
            yield
        finally:
            _check(_libc.setns(home, CLONE_NEWNET), "setns")
    finally:
        os.close(home)


def _open_current() -> int:
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


def _check(result: int, call: str) -> None:
    if result != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{call}: {os.strerror(number)}")
