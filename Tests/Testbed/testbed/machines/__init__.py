"""Machines with the files and services of the Debian packages, on which tests type the manual's commands."""
