"""Elections, failover, startup and shutdown."""
