"""Tests of real nodes, in a folder for each feature."""
