"""A load generator in C (main.c describes it), and its driver."""
