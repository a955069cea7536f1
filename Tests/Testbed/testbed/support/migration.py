"""Runs the commands of docs/etcd/migration.md, with ports on loopback for its machines."""

import os
import re

from testbed import manual
from testbed.etcd_server import EtcdServer, wait_serving
from testbed.ports import free_ports

from .commands import output_of, run
from .waiting import eventually

BLOCKS = manual.blocks("docs/etcd/migration.md") + manual.blocks("docs/reference/etcd.md")

FAST_ELECTIONS = ("--heartbeat-interval=50", "--election-timeout=500")
# The test has not reaped the process, so it stays as a zombie.
SYSTEMCTL = (
    "systemctl() { kill $etcd; timeout 60 sh -c \"until grep -q ') Z' /proc/$etcd/stat; do sleep 0.02; done\"; }"
)


def started_etcd(cleanup, data, *flags):
    etcd = EtcdServer(data)
    etcd.start(*FAST_ELECTIONS, *flags)
    cleanup.callback(etcd.kill)
    wait_serving(etcd.port)
    return etcd


class Migration:
    """Three members of etcd. `members[0]` is db1."""

    scheme = "http"
    etcd_flags = ()
    environment = None
    """Of the operator's shell."""

    def __init__(self, programs, folder, cleanup, spawn):
        self.programs, self.folder, self.spawn = programs, folder, spawn
        self.members = [EtcdServer(folder / f"etcd{number}", scheme=self.scheme) for number in (1, 2, 3)]
        self.cluster_ports = dict(zip((member.port for member in self.members), free_ports(3), strict=True))
        self.new_etcd_port = None
        for member in self.members:
            member.start(*FAST_ELECTIONS, *self.etcd_flags, members=self.members)
            cleanup.callback(member.kill)
        self.wait_serving()

    def wait_serving(self):
        for member in self.members:
            wait_serving(member.port)

    def check(self):
        self.finish(self._type("--dry-run", 1))

    def stop_etcd(self):
        """Afterwards db1 is the most advanced member."""
        outputs = [self.finish(self._type("systemctl stop", number)) for number in (1, 2, 3)]
        indexes = [int(re.search(r"applied index: (\d+)", output)[1]) for output in outputs]
        self.members.insert(0, self.members.pop(indexes.index(max(indexes))))

    def start_raftd(self):
        self.finish(self._type("# imported", 1))
        for number in (2, 3):
            self.finish(self._type("--join", number))

    def wait_for_voters(self):
        command = [self.programs.raftctl, "members", *self._raftctl_flags()]
        eventually("three voters", lambda: len(re.findall(r"(?m)^db\d .*voter", run(*command).output)) == 3)

    def mirror_to(self, etcd):
        self.new_etcd_port = etcd.port
        self.finish(self._type("make-mirror", 1))

    def raise_revision(self):
        self.finish(self._type("--mark-compacted", 1))
        return self.folder / "etcd-back"

    @staticmethod
    def finish(shell):
        shell.wait_for("block finished")
        return shell.output

    def _raftctl_flags(self):
        return [f"--endpoints={self.members[0].address}"]

    def _block(self, marker):
        """The first one with the marker: those for TLS come later."""
        return next(block for block in BLOCKS if marker in block)

    def _type(self, marker, number):
        """Runs the block that has the marker on one machine. Its background jobs last until the test ends."""
        block = self._block(marker)
        own = self.members[number - 1]
        block = block.replace("db2", f"db{number}").replace("10.0.0.2", f"10.0.0.{number}")
        block = block.replace(":12379", f":{self.new_etcd_port}")
        for place, member in enumerate(self.members, 1):
            block = block.replace(f"10.0.0.{place}:2379", member.address)
            block = block.replace(f"10.0.0.{place}:7001", f"127.0.0.1:{self.cluster_ports[member.port]}")
        for old, new in {
            "--cluster-port 7001": f"--cluster-host 127.0.0.1 --cluster-port {self.cluster_ports[own.port]}",
            "--http-port 2379": f"--http-port {own.port}",
            "/var/lib/etcd": str(own.data),
            "/var/lib/raftd": f"{own.data}-raftd",
        }.items():
            block = block.replace(old, new)
        block = re.sub(r"10\.0\.0\.\d|0\.0\.0\.0", "127.0.0.1", block)
        setup = f"export TMPDIR={self.folder} PATH='{self.programs.raftd.parent}':$PATH etcd={own.process.pid}"
        script = "\n".join([setup, SYSTEMCTL, manual.PRELUDE, manual.checked(block), "echo block finished; wait"])
        with open(self.folder / f"{own.data.name}-shell.log", "a") as log:
            return self.spawn("bash", "-c", script, cwd=self.folder, stderr=log, env=self.environment)


class SecureMigration(Migration):
    """etcd demands client certificates, which have the names and uses that kubeadm gives them."""

    scheme = "https"

    def __init__(self, programs, folder, cleanup, spawn):
        self.folder = folder
        self._issue("ca", "etcd-ca")
        self._issue("server", "db", "extendedKeyUsage=serverAuth,clientAuth", "subjectAltName=IP:127.0.0.1")
        for name in ("kube-apiserver-etcd-client", "kube-etcd-healthcheck-client", "unknown"):
            self._issue(name, name, "extendedKeyUsage=clientAuth")
        output_of(programs.raftctl, "cert", "new", folder / "cluster.pem")
        files = {"cert-file": "server.crt", "key-file": "server.key", "trusted-ca-file": "ca.crt"}
        self.etcd_flags = ["--client-cert-auth", *(f"--{flag}={folder / name}" for flag, name in files.items())]
        self.environment = self.client("kube-etcd-healthcheck-client")
        super().__init__(programs, folder, cleanup, spawn)

    def client(self, name):
        """The environment of an etcdctl with this certificate, or with none."""
        files = {"CACERT": "ca.crt"} | ({"CERT": f"{name}.crt", "KEY": f"{name}.key"} if name else {})
        return os.environ | {f"ETCDCTL_{setting}": str(self.folder / file) for setting, file in files.items()}

    def wait_serving(self):
        for member in self.members:
            command = ["etcdctl", "--endpoints", member.url, "get", "any"]
            eventually(member.url, lambda command=command: run(*command, env=self.environment).status == 0)

    def _issue(self, file, name, *extensions):
        words = f"-x509 -newkey rsa:2048 -noenc -subj /CN={name} -keyout {file}.key -out {file}.crt".split()
        if extensions:
            words += ["-CA", "ca.crt", "-CAkey", "ca.key"]
            for extension in ("basicConstraints=CA:FALSE", *extensions):
                words += ["-addext", extension]
        output_of("openssl", "req", *words, cwd=self.folder)

    def _raftctl_flags(self):
        first = self.members[0]
        return [
            f"--endpoints=127.0.0.1:{self.cluster_ports[first.port]}",
            f"--ca={self.folder}/cluster.pem",
            f"--token-file={first.data}-raftd/cluster-db1/operator-token",
        ]

    def _block(self, marker):
        blocks = [block for block in BLOCKS if marker in block]
        # The page gives this flag of step 1 in its text.
        block = blocks[-1].replace("--dry-run", "--dry-run --authentication on")
        return re.sub("/etc/kubernetes/pki/etcd|/etc/raftd", str(self.folder), block)
