"""Which addresses a client may learn from a list of members. No address here is contacted."""

from random import Random
from typing import Any, NamedTuple

import pytest
from raftd._core.access import Access
from raftd._core.members import Members, Rules
from raftd._core.nodes import Nodes

DNS = {
    "db1": ["10.0.0.1"],
    "db2": ["10.0.0.2"],
    "all": ["10.0.0.1", "10.0.0.2"],
    "balancer": ["10.0.0.9"],
    "self": ["127.0.1.1"],
    "nowhere": ["0.0.0.0"],
}
MACHINES = {
    "10.0.0.1": {"one"},
    "db1": {"one"},
    "10.0.0.2": {"two"},
    "db2": {"two"},
    "all": {"one", "two"},
    "[fd00::3]": {"three"},
    "balancer": {"balancer"},
    "unresolved": {"unresolved"},
    "127.0.0.1": {"loopback 4"},
    "[::ffff:127.0.0.1]": {"loopback 4"},
    "[::1]": {"loopback 6"},
    "localhost": {"loopback 4", "loopback 6"},
    "self": {"loopback alias"},
    "0.0.0.0": {"wildcard 4"},
    "nowhere": {"wildcard 4"},
    "[::]": {"wildcard 6"},
}
"""The oracle: where each host leads."""


class Address(NamedTuple):
    scheme: str
    host: str
    port: int

    @property
    def url(self) -> str:
        return f"{self.scheme}://{self.host}:{self.port}"

    def is_a(self, kind: str) -> bool:
        return any(machine.startswith(kind) for machine in MACHINES[self.host])

    def leads_to(self, other: "Address") -> bool:
        return (self.scheme, self.port) == (other.scheme, other.port) and bool(
            MACHINES[self.host] & MACHINES[other.host]
        )


def listing(*addresses: object, cluster_id: str = "ours") -> dict[str, Any]:
    """From the first member."""
    members = [{"node_id": f"n{number}", "client_address": each} for number, each in enumerate(addresses)]
    return {"cluster_id": cluster_id, "node_id": "n0", "tag": "tag", "index": 1, "members": members}


def rules(*given: str, token: str | None = None) -> Rules:
    return Rules(given, Access(token, None, uses_tls=False).allows, lambda name: DNS.get(name, []))


def test_random_lists_yield_exactly_the_addresses_that_the_rules_allow(random: Random) -> None:
    def draw() -> Address:
        return Address(random.choice(["http", "https"]), random.choice(list(MACHINES)), random.choice([8001, 8002]))

    learned_count = 0
    for _ in range(2000):
        members = [draw() for _ in range(4)]
        source = random.choice([draw(), members[0], members[0]._replace(host=draw().host)])
        token = random.choice([None, "secret"])
        document = listing(*(each.url.removeprefix("http://") for each in members))
        found = rules(source.url, token=token).members(document, source.url, None)
        assert (found is not None) == source.leads_to(members[0]), (source, members)
        if found is None:
            continue
        is_name_of_several = len({each for each in members if source.leads_to(each)}) > 1
        expected = {
            each.url
            for each in members
            if each != source
            and (is_name_of_several or not source.leads_to(each))
            and not each.is_a("wildcard")
            and (source.is_a("loopback") or not each.is_a("loopback"))
            and (each.scheme == "https" or source.scheme == "http")
            and (each.scheme == "https" or not token or each.host in ("127.0.0.1", "[::1]", "localhost"))
        }
        assert set(found.learned) == expected, (source, members, token)
        learned_count += len(expected)
    assert learned_count > 100


@pytest.mark.parametrize(
    "address", [None, 7, "", "db2", "db2:0", "db2:99999", "db2:1/v1", "me@db2:1", "ftp://db2:1", "db2:1\r\n", "[:]:1"]
)
def test_a_malformed_address_is_skipped(address: object) -> None:
    found = rules("http://db1:1").members(listing("db1:1", address, "db3:1"), "http://db1:1", None)
    assert found and found.learned == ("http://db3:1",)


def test_a_node_without_an_address_yet_is_not_taken_for_a_proxy() -> None:
    with pytest.raises(LookupError, match="not announced"):
        rules("http://db1:1").members(listing(None, "db2:1"), "http://db1:1", None)


def test_an_address_with_a_path_is_a_proxy() -> None:
    assert rules("http://db1:1/raftd").members(listing("db1:1", "db2:1"), "http://db1:1/raftd", None) is None


def test_a_learned_address_speaks_only_for_the_known_cluster() -> None:
    known = Members("ours", "old", 0, learned=("http://db2:1",), listed=frozenset(["http://db1:1"]))
    assert rules("http://db1:1").members(listing("db2:1", cluster_id="theirs"), "http://db2:1", known) is None
    found = rules("http://db1:1").members(listing("db2:1", "db3:1"), "http://db2:1", known)
    assert found and found.learned == ("http://db2:1", "http://db3:1") and found.departed == {"http://db1:1"}


def test_given_nodes_are_asked_first_even_if_they_failed_earlier(random: Random) -> None:
    nodes = Nodes(("one", "two"), random)
    nodes.adopt(Members("ours", "tag", 1, learned=("three",)))
    nodes.failed(nodes.next(), now=1.0)
    nodes.succeeded(nodes.next())
    asked = []
    for time in (10.0, 13.0, 16.0):
        asked.append(nodes.next().url)
        nodes.failed(nodes.next(), now=time)
    assert sorted(asked[:2]) == ["one", "two"] and asked[2] == "three"


def test_a_survey_returns_to_a_given_node_however_far_it_is(random: Random) -> None:
    nodes = Nodes(("given",), random)
    nodes.adopt(Members("ours", "tag", 1, learned=("learned",)))
    assert [node.url for node in nodes.to_survey()] == ["given"]
    nodes.adopt(Members("ours", "tag", 2, learned=("learned",), departed=frozenset(["given"])))
    assert [node.url for node in nodes] == ["learned"]
    nodes.rank({"given": 0.1, "learned": 0.001}, measured_from=0.0)
    assert nodes.next().url == "given" and nodes.next().cluster_id == "ours"
