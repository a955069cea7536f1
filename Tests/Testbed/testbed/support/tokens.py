"""Tokens, made as `raftctl token create` makes them."""

import hashlib
import secrets

from .callers import api


class Token:
    def __init__(self):
        self.id = secrets.token_hex(8)
        self.text = f"raftd_{self.id}_{secrets.token_hex(16)}"
        self.digest = hashlib.sha256(self.text.encode()).hexdigest()

    def create(self, name, by, **rights):
        """Asks for it. The cluster gets only the digest."""
        document = {"name": name, "id": self.id, "sha256": self.digest, "read": [], "write": [], "admin": False}
        return by.ask("POST", "/v1/tokens", json=document | rights)


def operator_token(node):
    return node.operator_token.read_text().strip()


def new_caller(admin, /, name, **rights):
    """A caller of the same port with a new token."""
    token = Token()
    answer = token.create(name, admin, **rights)
    assert answer.status == 201, answer
    return admin.having(token=token.text)


def require_tokens(node):
    """Makes the first token, after which callers without one are refused. Returns its caller, an administrator."""
    return new_caller(api(node, operator_token(node)), "administrator", admin=True)
