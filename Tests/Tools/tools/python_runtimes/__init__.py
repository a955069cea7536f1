"""Smoke tests of the Python client on each interpreter and concurrency runtime."""
