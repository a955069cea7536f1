"""examples/refund.py and its own tests."""

import os
import subprocess
import sys

import pytest
from guide import REPOSITORY
from testbed.node import Node

pytestmark = pytest.mark.extended


def test_it_refunds_and_remembers(node: Node) -> None:
    command = [sys.executable, str(REPOSITORY / "examples/refund.py"), node.url]
    assert subprocess.check_output(command, text=True).splitlines() == [
        "approval: Refund A-17?",
        "payments: refunding A-17",
        "agent: A-17 was refunded.",
        "agent, in another chat: Refunded so far: A-17.",
    ]


@pytest.mark.ci
def test_its_tests_pass(node: Node) -> None:
    command = [sys.executable, str(REPOSITORY / "examples/test_refund.py")]
    subprocess.run(command, env=os.environ | {"SHOP_NODE": node.url}, check=True)
