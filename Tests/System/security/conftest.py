"""Nodes that want tokens."""

import pytest
from testbed.support.secure import secure_cluster
from testbed.support.tokens import require_tokens


@pytest.fixture
def admin(node):
    """An administrator's caller of a standalone node without TLS."""
    return require_tokens(node)


@pytest.fixture
def stranger(admin):
    """A caller of that node without a token."""
    return admin.having(token=None)


@pytest.fixture(scope="module")
def secure(programs, tmp_path_factory):
    """A cluster with TLS and tokens, which the tests of one file share."""
    with secure_cluster(programs, tmp_path_factory.mktemp("secure")) as secure:
        yield secure
