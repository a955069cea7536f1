"""Blocking calls are never cancelled."""

from contextlib import nullcontext as shielded

__all__ = ["shielded"]
