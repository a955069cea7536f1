"""The Jobs tab, and the warning about jobs on every tab."""

import os
import re
import subprocess
import time
from urllib.parse import quote

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect

from .queues import Queue, fill_queues
from .test_safety import FIND_VIOLATIONS, VISIBLE
from .test_tokens import create_token, sign_in
from .world import DESKTOP, HOSTILE, LONG_NUMBER, PHONE, Filler

SHELL_TEXT = ["'", '"', "\\", "$(touch ran)", "`touch ran`", ";", "  ", "\n", "\t", "\u00a0", "\u202e", "!!", "*", "~"]
SHELL_TEXT += ["-", "--help", "#", "%2F", "/", "?", "&", "+", "é", "שלום", "😀", "7", "<b>"]


@pytest.fixture
def cluster(node_clock, new_cluster):
    """One node for each test, because failed jobs change every tab."""
    cluster = new_cluster(count=1)
    cluster.start()
    return cluster


@pytest.fixture
def filler(world):
    return Filler(world.cluster.nodes[0])


def column(page, section, label):
    return page.locator(f"{section} td[data-label='{label}']")


@pytest.mark.ci
def test_a_hung_job_and_a_failed_one_are_found(world, node_clock):
    (node,) = world.cluster.nodes
    mail = Queue(Filler(node), "mail")
    hung = mail.run("stuck", worker="web-2")
    mail.add("late")

    def has_hung():
        with node_clock.at_speed(1000):
            time.sleep(0.5)
        return node.get("/v1/queues/mail").json()["longest_run"] > 900

    world.cluster.wait_for("15 minutes to pass", has_hung)
    filler = Filler(node)  # The node has closed the idle connection.
    Queue(filler, "chat").fail("broken", reason="KeyError: 'user'", data={"seed": int(LONG_NUMBER)})
    Queue(filler, "batch").run("fresh")

    page = world.open()
    expect(page.locator("h1")).to_contain_text("Healthy.")
    problems = [re.compile(r"mail: a job has been running for \d+ \w+; a job has been waiting"), "chat: 1 job failed."]
    expect(page.locator("#job-warning li")).to_have_text(problems)
    expect(page).to_have_title("Healthy, jobs need attention – raftd")
    page.get_by_role("link", name="Jobs", exact=True).click()
    expect(column(page, ".queues", "Queue")).to_have_text(["mail", "chat", "batch"])
    expect(column(page, ".queues", "Failed")).to_have_text(["0", "▲ 1", "0"])
    expect(column(page, "#running", "Job")).to_have_text(["stuck", "fresh"])
    expect(column(page, "#running", "Worker")).to_have_text(["web-2", "worker-1"])
    expect(column(page, "#running", "Running for")).to_have_text([re.compile(r"^▲ \d+ (min|h)$"), re.compile(r"^\d")])
    expect(column(page, "#failed", "Reason")).to_have_text(["KeyError: 'user'"])
    page.get_by_role("button", name="broken").click()
    expect(page.locator("pre")).to_have_text(f'{{ "seed": {LONG_NUMBER} }}')
    expect(page.locator(".command code")).to_have_text([f"raftctl jobs {v} chat broken" for v in ("retry", "cancel")])

    Queue(filler, "mail").report(hung, "done")
    filler.write("DELETE", "/v1/queues/mail/jobs/late", b"")
    filler.write("POST", "/v1/queues/chat/jobs/broken/retry", b"")
    expect(page.locator("#failed")).to_contain_text("No failed jobs.")
    expect(page.locator("#job-warning")).to_be_hidden()
    expect(page).to_have_title("Healthy – raftd")


def test_every_state_is_shown_on_every_screen(world, filler):
    page = world.open("jobs", reduced_motion="reduce")
    expect(page.locator("main")).to_contain_text("No queue has jobs.")
    fill_queues(filler)
    Queue(filler, "q" * 200).fail("i" * 512, reason="r" * 1000)
    Queue(filler, "q" * 200).run("j" * 512, worker="w" * 128)
    page.get_by_role("button", name="j" * 512).click()
    page.get_by_role("button", name="invoice/2291").click()
    expect(page.locator("#failed pre").first).to_contain_text("KeyError: 'total'")
    page.evaluate(Axe().axe_script)
    for scheme, size in [("light", DESKTOP), ("dark", PHONE), ("light", PHONE | {"width": 760})]:
        page.emulate_media(color_scheme=scheme)
        page.set_viewport_size(size)
        assert not page.evaluate(FIND_VIOLATIONS)
        assert page.evaluate("document.documentElement.scrollWidth") <= size["width"]

    page.locator(".queues").get_by_role("link", name="mail").click()
    expect(page.locator(".queues td.number")).to_contain_text(["2", "1", "2", "▲ 2", "1"])
    page.get_by_role("button", name="Waiting").click()
    expect(column(page, "#waiting", "Job")).to_have_text(["welcome/dan", "welcome/eve"])
    page.get_by_role("button", name="Delayed").click()
    expect(column(page, "#delayed", "Due in")).to_have_text(re.compile(r"^[1-5]\d min$"))
    expect(column(page, "#delayed", "Last error")).to_contain_text("the relay is unreachable")


def test_long_lists_have_pages_and_start_with_the_longest_run(world, filler):
    busy = Queue(filler, "busy")
    first, later = [f"z-{n:03}" for n in range(1000)], [f"a-{n}" for n in range(5)]
    oldest, *others = busy.run(*first).items()
    busy.run(*later, worker="worker-2")
    busy.report(dict(others[:1]), "done")
    failed = {f"q{n:02}": [f"job-{n:02}-{i}" for i in range(6)] for n in range(25)}
    for name, ids in failed.items():
        Queue(filler, name).fail(*ids)
    page = world.open("jobs")
    expect(page.locator("#job-warning li").last).to_have_text("22 more queues")
    expect(column(page, "#running", "Job").first).to_have_text(oldest[0])
    ids = [each for ids in failed.values() for each in ids]
    for count in (20, 120):
        expect(column(page, "#failed", "Job")).to_have_text(ids[:count])
        page.locator("#failed").get_by_role("button", name="Show more").click()
    expect(column(page, "#failed", "Job")).to_have_text(ids)
    page.get_by_role("button", name="Show more").first.click()
    expect(column(page, ".queues", "Queue")).to_have_text([*failed, "busy"])
    page.get_by_label("Job ID prefix").fill("a-")
    expect(column(page, "#running", "Job")).to_have_text(later)
    expect(page.locator("#failed")).to_contain_text("No matching failed jobs.")


def test_names_reasons_and_data_are_text(world, filler):
    queue = Queue(filler, HOSTILE)
    queue.fail(HOSTILE, reason=HOSTILE, data=HOSTILE)
    queue.run("..", worker=HOSTILE)
    Queue(filler, "..").fail("unreachable")
    page = world.open("jobs")
    expect(column(page, ".queues", "Queue")).to_have_text(["..", VISIBLE])
    page.locator("#job-warning").get_by_role("link", name=VISIBLE).click()
    expect(column(page, ".queues", "Queue")).to_have_text([VISIBLE])
    expect(column(page, "#running", "Worker")).to_have_text([VISIBLE])
    expect(column(page, "#failed", "Reason")).to_have_text(VISIBLE)
    for name in ("..", VISIBLE):
        page.get_by_role("button", name=name).click()
    expect(page.locator("#failed pre").last).to_contain_text("<img src=x onerror=alert(1)>")
    expect(page.locator("#running")).to_contain_text("a browser cannot request the name ..")
    expect(page.locator("#running .command code")).to_have_text([re.compile(r" \.\.$")])
    expect(page.locator("img")).to_have_count(0)


def test_a_copied_command_cancels_exactly_its_job(world, filler, programs, random, tmp_path):
    (node,) = world.cluster.nodes
    name = "it's $(touch ran)"
    ids = sorted({"-x", "a  b", *("".join(random.choices(SHELL_TEXT, k=4)) for _ in range(10))})
    Queue(filler, name).fail(*ids)
    page = world.open("jobs")
    expect(page.locator("#failed .unfold")).to_have_count(len(ids))
    commands = []
    for row in page.locator("#failed tbody").all():
        row.locator(".unfold").click()
        row.get_by_role("button", name="Copy").last.click()
        commands.append(page.evaluate("getSelection().toString()"))
        expect(row.locator("pre")).to_have_text("null")
    page.close()
    variables = os.environ | {"PATH": f"{programs.raftd.parent}:{os.environ['PATH']}", "RAFTCTL_ENDPOINTS": node.url}
    for done, command in enumerate(commands, 1):
        subprocess.run(["bash", "-c", command], env=variables, cwd=tmp_path, check=True)
        left = node.get(f"/v1/queues/{quote(name, safe='')}/jobs?state=failed").json()["jobs"]
        assert [job["id"] for job in left] == ids[done:], command
    assert not (tmp_path / "ran").exists()


def test_a_token_sees_only_its_queues(world, filler):
    (node,) = world.cluster.nodes
    Queue(filler, "mail").fail("letter")
    Queue(filler, "payroll").fail("salary")
    mail = create_token(node, "mail", "kv/queues/mail/*")
    other = create_token(node, "other", "kv/config/*")
    page = world.open("jobs")
    sign_in(page, mail)
    expect(column(page, "#failed", "Job")).to_have_text(["letter"])
    expect(page.locator("#job-warning li")).to_have_text(["mail: 1 job failed."])
    expect(page.locator("body")).not_to_contain_text("payroll")
    page.goto(f"{node.url}/ui#jobs?queue=payroll")
    expect(page.locator(".note.neutral")).to_contain_text("No access: ")
    page.get_by_role("link", name="Jobs", exact=True).click()
    page.get_by_role("button", name="Use another token").click()
    sign_in(page, other)
    expect(page.locator(".note.neutral")).to_contain_text("No access: ")
    expect(page.locator("#job-warning")).to_be_hidden()
    expect(page.locator("body")).not_to_contain_text("mail")
    world.allow_status(401)
    world.allow_status(403)


def test_a_failed_check_is_reported_and_retried(world, filler):
    Queue(filler, "mail").fail("letter")
    page = world.open("leases")
    page.route("**/v1/queues?*", lambda route: route.fulfill(status=500, json={"error": "out of order"}))
    page.reload()
    expect(page.locator("#job-warning")).to_have_text("Could not check the jobs: out of order")
    page.unroute("**/v1/queues?*")
    expect(page.locator("#job-warning li")).to_have_text("mail: 1 job failed.")
    world.allow_status(500)
