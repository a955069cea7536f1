"""The client and its sessions, which hand out the objects of every feature."""
