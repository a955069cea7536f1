"""Compactions of one conversation under cancellations and crashes."""
