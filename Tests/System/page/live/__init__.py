"""Live replies."""
