"""What the pages in docs/operations tell an operator to type."""

import re

from . import manual
from .node import NodeFailure
from .programs import REPOSITORY

Block = tuple[str, str]
"""The language and the text of a fenced block."""

INSTALLATION = "Install a cluster"


def sections(page: str) -> dict[str, str]:
    """The texts of the page's sections of the second level, by heading."""
    _, *parts = re.split(r"(?m)^## (.*)\n", (REPOSITORY / "docs/operations" / page).read_text())
    return dict(zip(parts[::2], parts[1::2], strict=True))


def blocks(text: str) -> list[Block]:
    """The blocks that an operator types on the machines, or puts into their files."""
    return re.findall(r"(?ms)^```(sh|json|ini)\n(.*?)^```", text)


def rclone_configuration(remote: dict[str, str]) -> str:
    """That of install.md, with the address, credentials and region of an `S3Server.remote`."""
    (text,) = manual.blocks("docs/operations/install.md", "ini")
    names = ("endpoint", "access_key_id", "secret_access_key")
    values = {name: remote[f"RCLONE_CONFIG_S3_{name.upper()}"] for name in names}
    for name, value in (values | {"region": "us-east-1"}).items():
        text, count = re.subn(rf"(?m)^{name} = .*", f"{name} = {value}", text)
        if count != 1:
            raise NodeFailure(f"install.md must set rclone's {name} once")
    return text
