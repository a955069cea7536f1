"""The tools for the JavaScript client. None of them comes from npm's registry."""

import os
import shutil

from .packages import ENVIRONMENTS, require, require_debian
from .programs import REPOSITORY

CLIENT = REPOSITORY / "clients" / "javascript"


def with_tools(*debian: str) -> dict[str, str]:
    """An environment that has node, npm, deno and these Debian packages. Installs what is missing."""
    # Other builds of Node.js than Debian's bring npm along, and conflict with its package.
    require_debian("nodejs", *([] if shutil.which("npm") else ["npm"]), *debian)
    programs = require("lint").parent
    return os.environ | {
        "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
        "DENO_DIR": str(ENVIRONMENTS / "deno-cache"),
        "DENO_NO_UPDATE_CHECK": "1",
        "NO_COLOR": "1",
    }
