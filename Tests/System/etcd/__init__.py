"""etcd's API, and the import from etcd."""
