"""What every call needs: argument checks, failover between nodes, and the executor of operations."""
