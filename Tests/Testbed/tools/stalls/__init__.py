"""The generator of expensive legal requests behind scripts/prove stalls."""
