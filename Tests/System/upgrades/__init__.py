"""Upgrades, rollbacks and released data."""
