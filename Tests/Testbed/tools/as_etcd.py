"""Usage: scripts/prove/as-etcd ETCD_FLAGS…

Takes the command line of an etcd and becomes $RAFTD_BIN_DIR/raftd: for etcd's own tests, which start their servers
themselves. Flags without a counterpart are named on stderr.
"""

import os
import socket
import sys
import time

MIB = 1 << 20


def main() -> int:
    words = [part for word in sys.argv[1:] for part in (word.split("=", 1) if word.startswith("--") else [word])]
    given = {word[2:]: after for word, after in zip(words, [*words[1:], ""], strict=True) if word.startswith("--")}
    if "data-dir" not in given:
        print(__doc__)
        sys.exit(0 if "help" in given else 2)
    port = port_of(given.pop("listen-client-urls"))
    flags = translate(given) | {"http-port": port}
    print("left out:", *given, file=sys.stderr, flush=True)
    if os.fork() == 0:
        announce(port, "http-cert" in flags)
        return 0
    raftd = os.environ["RAFTD_BIN_DIR"] + "/raftd"
    os.execv(raftd, [raftd, *(f"--{name}={value}" for name, value in flags.items())])


def port_of(url: str) -> int:
    return int(url.rsplit(":", 1)[1])


def translate(given: dict[str, str]) -> dict[str, object]:
    """raftd's flags. What they stand for is taken out of `given`."""
    members = [member.split("=") for member in given.pop("initial-cluster").split(",")]
    value_size = max(1, int(given.pop("max-request-bytes", 3 * MIB // 2)) * 2 // 3)
    port = port_of(given.pop("listen-peer-urls"))
    flags: dict[str, object] = {
        "node-id": given.pop("name"),
        "session-db-path": given.pop("data-dir"),
        "cluster-host": "127.0.0.1",
        "cluster-port": port,
        "advertise-addr": f"127.0.0.1:{port}",
        "peers": ",".join(f"{name}@127.0.0.1:{port_of(url)}" for name, url in members),
        "max-value-size": value_size,
        "segment-size": max(4 * MIB, 4 * value_size),
    }
    if timeout := int(given.pop("election-timeout", 0)):
        flags["heartbeat-interval"] = given.pop("heartbeat-interval")
        flags |= {"election-timeout-min": timeout, "election-timeout-max": 2 * timeout}
    if quota := int(given.pop("quota-backend-bytes", 0)):
        flags["max-state-size"] = quota
    if (interval := given.pop("experimental-watch-progress-notify-interval", "0s")) != "0s":
        flags["watch-progress-interval"] = int(interval[:-2]) if interval.endswith("ms") else int(interval[:-1]) * 1000
    if "cert-file" in given:
        flags["http-cert"] = f"{given.pop('cert-file')},{given.pop('key-file')}"
    return flags


def announce(port: int, has_tls: bool) -> None:
    """Prints the lines that etcd's tests wait for, once the node serves. Gives up when it has ended, or after 30 s."""
    node = os.getppid()
    for _ in range(1500):
        time.sleep(0.02)
        if os.getppid() != node:
            return
        if is_healthy(port, has_tls):
            return print("enabled capabilities for version 3.5\npublished", flush=True)


def is_healthy(port: int, has_tls: bool) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=1) as connection:
            if has_tls:
                time.sleep(2)
                return True
            connection.sendall(b"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
            return b" 200 " in connection.recv(4096)
    except OSError:
        return False


if __name__ == "__main__":
    sys.exit(main())
