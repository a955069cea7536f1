"""The generator of docs/reference. Each page is a template in `pages`, filled in from the code."""
