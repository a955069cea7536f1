"""All cases. A case registers itself with `@case`, and is named after its module and its function."""

from ..case import CASES
from . import (
    archive,
    bodies,
    cluster,
    connections,
    conversations,
    heaps,
    keys,
    leases,
    locks,
    mcp,
    mixed,
    queues,
    ranges,
    sessions,
    storage,
    streams,
    tokens,
    txn,
    watches,
)

MODULES = (
    ranges,
    txn,
    watches,
    leases,
    locks,
    keys,
    sessions,
    conversations,
    streams,
    queues,
    bodies,
    mcp,
    connections,
    mixed,
    tokens,
    cluster,
    storage,
    archive,
    heaps,
)
"""In the order in which they run. The last case of `heaps` deletes the heaps of the state."""

ALL = sorted(CASES, key=lambda case: [module.__name__ for module in MODULES].index(case.body.__module__))
