"""What the saver, the store and replies share."""
