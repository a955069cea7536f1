"""runbook.md and membership.md on the secured installation, with systemd and the packaged units."""

import subprocess
import sys

import pytest
from testbed.operations import Quotations
from testbed.programs import REPOSITORY

from . import runbook
from .systems import CONTAINED


@pytest.mark.root
@pytest.mark.debian("adduser", "iproute2", "iputils-ping", "jq", "openssl", "procps", "rclone", "systemd-container")
def test_every_command_works_on_the_secured_installation(programs, tmp_path):
    command = ["unshare", "--net", *CONTAINED, sys.executable, "-m", runbook.__name__, programs.raftd.parent, tmp_path]
    assert subprocess.run(command, cwd=REPOSITORY / "Tests").returncode == 0


def test_a_command_that_is_not_taken_is_reported(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("""Run `raftctl leave db4`, or `raftctl leave`, `--yes`, `raftctl leave db` and `ping
  -c 1 db1`.

1. Type:

   ```text
   raftctl members
   ```

```sh
# on db1
raftctl status
#> Healthy.
```
""")
    quotations = Quotations(page)
    assert quotations.take("raftctl leave db4") == "raftctl leave db4"
    assert quotations.take("raftctl status") == "raftctl status\n#> Healthy."
    assert quotations.untaken() == ["ping -c 1 db1", "raftctl leave db", "raftctl members"]
