"""Follows runbook.md and membership.md on the secured installation. Its arguments are the binaries' folder and an
empty one. It fails if the pages have a command that it has not typed.

It is a separate process, because it needs its own network, mount and PID namespaces."""

import json
import re
import shlex
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from testbed.node import NodeFailure
from testbed.operations import INSTALLATION, Quotations, blocks, sections

from . import unpackaged
from .machine import BRIDGE, Machine
from .pages import (
    ALL_LOST,
    HAS_DATA,
    NEEDS_TOKEN,
    SECURING,
    Machines,
    change_settings,
    follow,
    step,
    type_on_all,
)

PAGES = Quotations("runbook.md", "membership.md")
WIPE = "systemctl stop raftd && rm -r /var/lib/raftd/cluster-*"
STOP_BACKGROUND_NODE = "kill $! && wait $! && rm -r data"
START_REPLICA = f"systemctl start raftd\n{HAS_DATA}\nraftctl members  # learner"
CLUSTER_ID = "raftctl status --output json | jq --raw-output .cluster_id"


def only(machines: Machines, *names: str) -> Machines:
    return {name: machines[name] for name in names}


def edit(machine: Machine, change: str) -> None:
    """Applies a filter of jq to the node's settings, without a restart."""
    machine.type(f"jq {shlex.quote(change)} /etc/raftd/raftd.json >edited && cat edited >/etc/raftd/raftd.json")


def wait_for(machine: Machine, command: str, pattern: str) -> None:
    loop = f"until {command} 2>&1 | grep -E {shlex.quote(pattern)}; do sleep 0.5; done"
    machine.type(f"timeout 60 bash -c {shlex.quote(loop)} || {{ {command}; false; }}")


def wait_for_message(machine: Machine, start: str) -> None:
    """Until the health status has the message that the pages quote, with any number of seconds."""
    wait_for(machine, "raftctl status", re.sub(r"\d+ s", "[0-9]+ s", PAGES.take(start)))


def check(machines: Machines) -> None:
    """These machines are the cluster's voters. Each has the data, and requires a token."""
    for machine in machines.values():
        wait_for(machine, "raftctl members | grep -c ' voter '", f"^{len(machines)}$")
        machine.type(f"{HAS_DATA}\n{NEEDS_TOKEN}")


def set_up(machines: Machines, members: Machines) -> None:
    """The installation's step "Cluster", with these members as `--peers`."""
    ((language, text),) = step("Cluster")
    peers = ",".join(f"{name}@10.0.0.{name[-1]}" for name in members)
    follow(machines, [(language, re.sub(r"--peers \S+", f"--peers {peers}", PAGES.note(text)))])


def join_and_leave_without_tls(machines: Machines) -> None:
    """Before the installation, on two nodes that are started by hand."""
    pair = only(machines, "db1", "db4")
    for name, machine in pair.items():
        address = f"10.0.0.{name[-1]}"
        start = PAGES.take("raftd --node-id db4 --cluster-port").replace("db4", name).replace("10.0.0.4", address)
        machine.type(f"{start}\nraftctl health --wait 60s --endpoints {address}:7001")
    pair["db1"].type(f"{PAGES.take('curl --json')}\nraftctl health --wait 60s --endpoints 10.0.0.1:7001  # members=1")
    type_on_all(pair, STOP_BACKGROUND_NODE)


def add_and_remove_a_running_node(machines: Machines, three: Machines) -> None:
    db1, db4 = machines["db1"], machines["db4"]
    start = PAGES.take("raftd --node-id db4 --cluster-ca")
    join_with_curl = PAGES.take("umask 077")
    leave_with_curl = join_with_curl.replace(', "addr": "10.0.0.4:7001"', "").replace("/raft/join", "/raft/leave")
    for join, leave in (
        (join_with_curl, leave_with_curl),
        (PAGES.take("raftctl join db4"), PAGES.take("raftctl leave db4")),
    ):
        db4.type(start)
        wait_for(db4, "curl -s --cacert cluster.pem https://localhost:8001/readyz -w '%{http_code}'", "200$")
        db1.type(f"{join}\nraftctl health --wait 2m  # members=4\n{leave}")
        check(three)
        db4.type(STOP_BACKGROUND_NODE)


def add_and_remove_a_node(machines: Machines, three: Machines) -> None:
    """First as a voter, and then as a read replica that is promoted."""
    db1, db4 = machines["db1"], machines["db4"]
    follow(only(machines, "db4"), step("Packages") + step("Backup repository"))
    set_up(only(machines, "db4"), machines)
    check(machines)
    db1.type(PAGES.take("raftctl leave db4"))
    db4.type(f"systemctl stop raftd-backup-follow\n{WIPE}")

    edit(db4, 'del(.peers, ."auto-join") + {"join": "10.0.0.1:7001", "join-as-learner": true}')
    db4.type(START_REPLICA)
    db1.type(PAGES.take("raftctl join db4"))
    check(machines)
    db1.type(PAGES.take("raftctl leave db4"))
    db4.type(WIPE)
    check(three)


def replace_a_node_and_change_its_address(three: Machines) -> None:
    db1, db2 = three["db1"], three["db2"]
    db2.type(f"{WIPE}\nsystemctl start raftd")
    wait_for_message(db1, "db2 has an empty disk")
    check(three)

    db2.type(f"{WIPE}\nip address add 10.0.0.12/24 dev host0")
    db2.type("sed -i s/10.0.0.2:/10.0.0.12:/ /etc/raftd/raftd.json")
    db1.type(PAGES.take("raftctl replace db2"))
    db2.type("systemctl start raftd")
    check(three)
    db1.type("raftctl members  # 10.0.0.12:7001")

    db2.type("sed -i s/10.0.0.12:/10.0.0.2:/ /etc/raftd/raftd.json\nip address delete 10.0.0.12/24 dev host0")
    change_settings(only(three, "db2"), '{"drain-wait": 1000}')
    wait_for(db1, "raftctl members", "10.0.0.2:7001")
    check(three)


def diagnose(three: Machines) -> None:
    db1, db2, db3 = three.values()
    db1.type(PAGES.take("raftctl status"))
    rule = "to 10.0.0.1 ipproto 6 dport 7001 prohibit"
    db2.type(f"ip rule add {rule}")
    wait_for_message(db3, "db2 cannot reach db1")
    db2.type(f"{PAGES.take('ping')}\nip rule delete {rule}")
    check(three)

    type_on_all(three, PAGES.take("sed 's/^/Authorization"))
    (export,) = {machine.output("cat own.jsonl") for machine in three.values()}
    assert '"greeting"' in export


def retry_and_cancel_jobs(machine: Machine) -> None:
    """The jobs are those of the page's output."""
    header = "sed 's/^/Authorization: Bearer /' /var/lib/raftd/cluster-*/operator-token"

    def post(route: str, **body: object) -> str:
        curl = f"curl -sS -H @- --cacert /etc/raftd/ca.pem --json {shlex.quote(json.dumps(body))}"
        return machine.output(f"{header} | {curl} https://localhost:8001/v1/queues/mail/{route}")

    post("jobs", jobs=[{"id": f"welcome/{name}", "data": {"to": name}} for name in ("ada", "bob")])
    jobs = json.loads(post("claim", worker="mailer-1", count=2, lease_ttl=3600))["jobs"]
    (token,) = (job["lease"]["token"] for job in jobs if job["id"] == "welcome/bob")
    outcome = {"id": "welcome/bob", "token": token, "result": "fatal", "reason": "no such user"}
    post("claim", worker="mailer-1", count=0, outcomes=[outcome])
    post("jobs", jobs=[{"id": "welcome/eve", "data": {"to": "eve"}}])
    machine.type(f"""{PAGES.take("raftctl jobs queues")}
        {PAGES.take("raftctl jobs list")}
        {PAGES.take("raftctl jobs show")}  # no such user
        {PAGES.take("raftctl jobs retry")}
        raftctl jobs list mail --state waiting  # welcome/bob
        {PAGES.take("raftctl jobs cancel")}
        raftctl jobs list mail --state running  # cancelled""")


def undo_a_delete(three: Machines) -> None:
    """The deletes are those of the page's output."""
    db1 = three["db1"]
    write = """echo '{"append": [{"data": 1}]}' | raftctl session write chats/acme/"""
    janitor = "--endpoints https://10.0.0.1:8001 --ca /etc/raftd/ca.pem --token-file janitor.token"
    db1.type(f"""for number in 3 17 42 100; do {write}$number; done
        (umask 077 && raftctl token create janitor --write 'sessions/*' >janitor.token)
        raftctl session delete chats/acme/17
        raftctl session delete --prefix chats/acme/ {janitor}
        {write}3 && {write}42 && raftctl session delete chats/acme/42""")
    audit, changes = PAGES.take("journalctl"), PAGES.take("raftctl changes")
    receivers = [each for each in three.values() if each.output(f"journalctl --sync; {audit.splitlines()[0]} || true")]
    receivers[0].type(audit)
    db1.type(changes)
    *_, revision = re.findall(r"(?m)^(\d+) .* delete-prefix ", db1.output(changes.splitlines()[0]))
    db1.type(f"raftctl changes --overwrites\nraftctl undo {revision} --to-prefix recovered/ --dry-run")
    db1.type(PAGES.take("raftctl undo 4711").replace("4711", revision))
    db1.type(f"raftctl undo {revision} --prefix chats/acme/ --to-prefix chats/acme/recovered-")
    for name in ("chats/acme/100", "recovered/chats/acme/3", "chats/acme/recovered-3"):
        db1.type(f"raftctl session show {name}")


def remove_old_backups(machine: Machine, cluster: str) -> None:
    machine.type(f"raftctl backup\nraftctl backups  # {cluster}")
    machine.type(PAGES.take("raftctl prune").replace("OLD_ID", cluster))
    assert cluster not in machine.output("raftctl backups")


def lose_all_machines(three: Machines) -> None:
    db1 = three["db1"]
    cluster = db1.output(CLUSTER_ID).strip()
    type_on_all(three, "systemctl stop raftd-backup-follow")
    steps = blocks(sections("runbook.md")[ALL_LOST])
    follow(three, [(language, PAGES.note(text)) for language, text in steps])
    type_on_all(three, PAGES.take("systemctl enable"))
    check(three)
    follow(three, step("Readiness"))
    remove_old_backups(db1, cluster)


def recover(machine: Machine, name: str) -> None:
    command = PAGES.take("runuser").replace("db3", name).replace("10.0.0.3", f"10.0.0.{name[-1]}")
    machine.type(f"systemctl stop raftd\n! {command}  # last term\n{command} --yes")


def lose_the_majority(three: Machines) -> None:
    db3, lost = three["db3"], only(three, "db1", "db2")
    cluster = db3.output(CLUSTER_ID).strip()
    type_on_all(lost, WIPE)
    recover(db3, "db3")
    db3.type("systemctl start raftd")
    set_up(lost, three)
    check(three)
    remove_old_backups(db3, cluster)


def fail_over_to_a_replica(machines: Machines, three: Machines) -> None:
    db4 = machines["db4"]
    db4.type(START_REPLICA)
    type_on_all(three, "systemctl stop raftd")
    recover(db4, "db4")
    edit(db4, 'del(.join, ."join-as-learner")')
    db4.type("systemctl start raftd")
    type_on_all(three, WIPE)
    set_up(only(machines, "db1", "db2"), only(machines, "db1", "db2", "db4"))
    check(only(machines, "db1", "db2", "db4"))


def operate(machines: Machines) -> None:
    three = only(machines, "db1", "db2", "db3")
    join_and_leave_without_tls(machines)
    follow(three, blocks(sections("install.md")[INSTALLATION]))
    machines["db1"].type("raftctl put greeting hello")
    machines["db4"].type("scp 10.0.0.1:cluster.pem .")
    add_and_remove_a_running_node(machines, three)
    add_and_remove_a_node(machines, three)
    replace_a_node_and_change_its_address(three)
    diagnose(three)
    retry_and_cancel_jobs(three["db1"])
    undo_a_delete(three)
    lose_all_machines(three)
    lose_the_majority(three)
    fail_over_to_a_replica(machines, three)


def grow(machines: Machines) -> None:
    """db1 has TLS and tokens, but no cluster port."""
    db1, first = machines["db1"], only(machines, "db1")
    follow(machines, step("Packages") + step("TLS"))
    db1.type(WIPE)
    edit(db1, 'del(."cluster-port", ."advertise-addr", ."cluster-host") + {"http-cert": "/etc/raftd/db1.pem"}')
    db1.type(f"""raftctl cert issue --ca cluster.pem --name db1 --names 127.0.0.1 db1.pem
        install -o raftd -m 600 db1.pem /etc/raftd/ && systemctl start raftd
        export RAFTCTL_CA=cluster.pem RAFTCTL_ENDPOINTS=127.0.0.1:8001
        raftctl put greeting hello && seq 1000 >heap && raftctl heap put model heap
        export RAFTCTL_TOKEN_FILE=/var/lib/raftd/sessions/operator-token
        raftctl token create alice --admin && unset RAFTCTL_ENDPOINTS
        {PAGES.take("raftctl backup node.backup")}
        unset RAFTCTL_CA RAFTCTL_TOKEN_FILE""")
    follow(first, blocks(sections("security.md")[SECURING])[:1])
    edit(db1, '. + {"cluster-port": 7001, "cluster-ca": "/etc/raftd/cluster.pem", "http-cert": "auto"}')
    change_settings(first, PAGES.take('{"cluster-host"'))
    set_up(only(machines, "db2", "db3"), machines)
    check(machines)
    machines["db3"].type("raftctl heap get model | cmp - <(seq 1000)")


def main(binaries: Path, folder: Path) -> None:
    subprocess.run(["ip", "link", "add", BRIDGE, "up", "type", "bridge"], check=True)
    unpackaged.prepare(binaries, folder)
    for task, count in ((operate, 4), (grow, 3)):
        with ExitStack() as stack:
            task({f"db{n}": stack.enter_context(unpackaged.machine(folder, n)) for n in range(1, count + 1)})
    if untaken := PAGES.untaken():
        raise NodeFailure("add these commands of the pages to this test:\n" + "\n".join(untaken))


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
