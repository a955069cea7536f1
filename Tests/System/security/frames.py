"""Messages between nodes as Sources/Raft/Codec describes them, written by somebody who is no node."""

import struct
from typing import NamedTuple

NOBODY = bytes(16)


class Sender(NamedTuple):
    cluster_id: bytes
    instance: bytes


def sender_of(frame):
    assert len(frame) > 38 and frame.startswith(b"RAFT"), frame
    return Sender(frame[6:22], frame[22:38])


def hello(name):
    """The question of a node without a cluster."""
    body = _text("127.0.0.1:1") + b"\1" + _text("127.0.0.1:2") + b"\0"
    return _frame(1, Sender(NOBODY, bytes(range(1, 17))), name, NOBODY, 0, body)


def heartbeat(name, sender, recipient, term):
    """A leader's sign of life, whose term the recipient takes over."""
    return _frame(4, sender, name, recipient.instance, term, struct.pack("<QQ", 0, 1))


def _frame(kind, sender, name, recipient, term, body):
    frame = b"RAFT" + bytes([2, kind]) + sender.cluster_id + sender.instance + _text(name)
    frame += recipient + struct.pack("<Q", term) + body
    return frame + struct.pack("<I", _crc32c(frame))


def _text(text):
    return bytes([len(text)]) + text.encode()


def _crc32c(data):
    register = 0xFFFF_FFFF
    for byte in data:
        register ^= byte
        for _ in range(8):
            register = register >> 1 ^ (0x82F6_3B78 if register & 1 else 0)
    return register ^ 0xFFFF_FFFF
