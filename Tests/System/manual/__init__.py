"""The commands of the manual, and its generated pages."""
