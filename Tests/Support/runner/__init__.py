"""scripts/test and scripts/prove: the tiers, the pytest suites, and how they run."""
