"""Every write of both clients, with every condition that any interface knows."""
