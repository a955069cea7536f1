"""What the proof and the measurements of heap contents are made of."""
