"""Certificates of an external CA, which are replaced while the nodes run."""

from signal import SIGHUP

import pytest
from testbed.node import with_overrides
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.healing import until_served
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_logged

BOTH = "serverAuth,clientAuth"
UNUSABLE = {
    "only a server": ("root", "serverAuth", "lacks clientAuth or serverAuth"),
    "only a client": ("root", "clientAuth", "lacks clientAuth or serverAuth"),
    "no intermediate": ("intermediate", BOTH, "not trusted"),
    "another CA": ("other", BOTH, "not trusted"),
}


class Company:
    def __init__(self, folder):
        self.folder = folder
        self.make("root")
        self.make("other")
        self.make("intermediate", "root")

    def make(self, name, issuer=None, *extensions):
        words = f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN={name}"
        words += f" -keyout {name}.key -out {name}.crt" + (f" -CA {issuer}.crt -CAkey {issuer}.key" if issuer else "")
        output_of("openssl", *words.split(), *(w for each in extensions for w in ("-addext", each)), cwd=self.folder)

    def issue(self, node, issuer, usage, *chain):
        name = node.node_id
        self.make(name, issuer, "basicConstraints=CA:FALSE", f"subjectAltName=DNS:{name}", f"extendedKeyUsage={usage}")
        parts = [f"{name}.crt", *(f"{each}.crt" for each in chain), f"{name}.key"]
        (staged := self.folder / "staged").write_text("".join((self.folder / part).read_text() for part in parts))
        return staged.rename(self.folder / f"{name}.pem")


def problems(node):
    return [each["message"] for each in api(node).ask("GET", "/v1/cluster").json()["troubles"]]


@pytest.mark.parametrize(("issuer", "usage", "cause"), UNUSABLE.values(), ids=UNUSABLE)
def test_a_certificate_that_peers_would_reject_is_not_loaded(issuer, usage, cause, new_cluster, tmp_path):
    company = Company(tmp_path)
    cluster = new_cluster(f"--cluster-ca={tmp_path}/root.crt", count=2)
    for node in cluster.nodes:
        node.arguments.append(f"--cluster-cert={company.issue(node, 'root', BOTH)}")
        node.start()
    first, second = cluster.nodes
    eventually("a write", lambda: first.is_ready and api(first).put("before", "1").status < 300)

    for node in cluster.nodes:
        company.issue(node, issuer, usage)
        node.send_signal(SIGHUP)
    eventually("both nodes to report the cause", lambda: sum(cause in each for each in problems(first)) == 2)
    assert until_served(lambda key: api(second).put(key, "2"), "after").status < 300
    first.stop()
    for more in ["--check-config"], []:
        status, output = run(*with_overrides([*first.arguments, *more]))
        assert status == 1 and cause in output, output

    for node in cluster.nodes:
        company.issue(node, "intermediate", BOTH, "intermediate")
    wait_logged(second, "use new certificates")
    start(first)
    eventually("a healthy cluster", lambda: not problems(second))
    assert until_served(lambda key: api(second).put(key, "3"), "renewed").status < 300
