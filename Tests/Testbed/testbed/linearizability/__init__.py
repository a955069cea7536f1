"""Histories of requests for `raftsim check-history`."""
