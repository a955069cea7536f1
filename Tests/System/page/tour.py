"""Screenshots of every view, light and dark, wide and narrow: `pytest Tests/System/page/tour.py --tour=FOLDER`."""

import base64
import json
import random
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect
from testbed.cluster import Cluster
from testbed.programs import Programs

from .queues import fill_queues
from .test_threads import write_threads
from .transcripts import ADK, CLAUDE, FORMATTED, OPENAI, adk_event, chart, claude_entry, said
from .world import DESKTOP, PHONE, Filler, World

TRANSCRIPT = "claude/travel/7c9e6679-7425-40de-944b-e07fc1f90ae7/"
VIEWS = {
    "cluster": ("cluster", None),
    "keys": ("keys?prefix=fleet/", "config"),
    "sessions": ("sessions?order=changed", None),
    "folders": ("sessions", None),
    "steps": ("log?session=churn/baseline", "#2"),
    "conversation": ("log?session=travel/oslo", None),
    "transcripts": ("sessions?prefix=claude/travel/", None),
    "claude": (f"log?session={TRANSCRIPT}", None),
    "openai": ("log?session=openai/Jos%25C3%25A9%252Fchat-0", None),
    "adk": ("log?session=adk/travel/ada%2540example.com/oslo", None),
    "search": ("find?text=umbrella", None),
    "threads": ("threads", None),
    "thread": ("thread?id=Jos%25C3%25A9%252Ftrip:1", None),
    "image": ("heap?name=rain.png", None),
    "forks": ("forks?session=churn/baseline", None),
    "jobs": ("jobs", "welcome/bob"),
    "heaps": ("heaps", None),
    "heap": ("heap?name=churn-baseline-1", None),
    "leases": ("leases", None),
    "etcd-leases": ("leases?api=etcd", None),
    "usage": ("usage", None),
}
"""The address of each view, and the row to expand in it."""
STEPS = [
    "rows = load('customers.parquet')\nprint(len(rows))",
    "rows = [row for row in rows if row.active_days > 7]",
    "def score(model, rows):\n    hits = 0\n    for row in rows:  # held out\n"
    "        hits += model(row) == row.churned\n    return hits / len(rows)",
    "model = fit(rows, depth=4)\nprint(score(model, rows))",
]


def test_tour(browser: Browser, tmp_path: Path, pytestconfig: pytest.Config) -> None:
    folder = pytestconfig.getoption("tour") or tmp_path
    with Cluster.on_free_ports(Programs.find(), tmp_path) as cluster:
        cluster.start()
        filler = Filler(cluster.nodes[0])
        fill_keys_and_leases(filler)
        fill_sessions_and_heaps(filler)
        fill_conversations(filler)
        fill_queues(filler)
        write_threads(cluster.nodes[0])
        world = World(cluster, browser)
        try:
            for name, (view, row) in VIEWS.items():
                photograph(world, view, row, folder / name)
        finally:
            world.close()
    assert not world.complaints


def photograph(world: World, view: str, row: str | None, stem: Path) -> None:
    # Tall, since previews are read only for the rows in view.
    page = world.open(view, reduced_motion="reduce", viewport=DESKTOP | {"height": 1400})
    expect(page.locator("main td, main .turn, main img, main pre").first).to_be_visible()
    if row:
        page.get_by_role("button", name=row).click()
        expect(page.locator("pre")).to_be_visible()
    expect(page.locator("main").get_by_text("…", exact=True)).to_have_count(0)
    for width, size in [("wide", DESKTOP), ("narrow", PHONE)]:
        page.set_viewport_size(size)
        page.mouse.move(0, 0)
        for scheme in ("light", "dark"):
            page.emulate_media(color_scheme=scheme)
            page.screenshot(path=f"{stem}-{width}-{scheme}.png", full_page=True)
    page.context.close()


def fill_keys_and_leases(filler: Filler) -> None:
    filler.key("fleet/config", json.dumps({"model": "small", "temperature": 0.2, "tools": ["search"]}).encode())
    filler.key("fleet/prompts/system", b"You are a careful analyst.")
    filler.key("fleet/rate-limit", b"118", ttl=3000)
    filler.lease("scheduler", "worker-1", 900, "10.0.4.11:8000")
    for number, ttl in [(1, 3000), (2, 3000), (3, 86400)]:
        token = filler.lease(f"task-10{number}", f"worker-{number}", ttl, f"Summarise ticket {4810 + number}")
        filler.write("PUT", f"/v1/kv/fleet/worker-{number}?lease=task-10{number};{token}", b"busy")
    for number, ttl in [(0x694D_8F3A_1C20_7B05, 600), (0x694D_8F3A_1C20_7B19, 7200)]:
        filler.write("POST", "/v3/lease/grant", {"ID": number, "TTL": ttl})
        key = base64.b64encode(f"fleet/gateway-{ttl}".encode()).decode()
        filler.write("POST", "/v3/kv/put", {"key": key, "value": "dXA=", "lease": number})


def fill_sessions_and_heaps(filler: Filler) -> None:
    def step(session: str, index: int, code: str) -> None:
        heap = f"churn-{session}-{index}"
        filler.heap(heap, random.Random(index).randbytes(40_000 * (index + 1)), {"task": "churn", "run": session})
        filler.write("POST", f"/v1/sessions/churn%2F{session}/entries", {"code": code, "output_heap": heap})

    for index, code in enumerate(STEPS):
        step("baseline", index, code)
    for session, depth in [("deep", 12), ("shallow", 2)]:
        filler.fork("churn%2Fbaseline", f"churn/{session}", 2)
        step(session, 3, f"model = fit(rows, depth={depth})")
    step("deep", 4, "publish(model)")
    more = [claude_entry("user", "Do I need an umbrella?"), claude_entry("assistant", "Yes. Rain is forecast all day.")]
    filler.messages("travel/oslo", *CLAUDE, *more, set={"title": "Packing for Oslo"}, ttl=30 * 86400)
    filler.messages("support/ticket-4811", said("My invoice for March lists the same seat twice."), ttl=86400)
    filler.messages("scratch", said("Convert 72 °F to Celsius."), ttl=3000)


def fill_conversations(filler: Filler) -> None:
    question, data = "Do I need an umbrella?", base64.b64encode(chart()).decode()
    image = {"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": data}}
    more = [claude_entry("user", [image, {"type": "text", "text": question}]), claude_entry("assistant", FORMATTED)]
    filler.messages(TRANSCRIPT, *CLAUDE, *more, set={"summary": json.dumps({"ai_title": "Packing for Oslo"})})
    filler.messages(f"{TRANSCRIPT}subagents%2Fagent-1", claude_entry("user", "Find the hourly forecast."))
    filler.messages("claude/travel/f47ac10b-58cc-4372-a567-0e02b2c3d479/", claude_entry("user", "Trains to Bergen?"))
    more = [said(question), {"type": "image_generation_call", "result": data}]
    filler.messages("openai/Jos%C3%A9%2Fchat-0", *OPENAI, *more, {"role": "assistant", "content": FORMATTED})
    parts = [{"text": question}, {"inline_data": {"mime_type": "image/png", "data": data}}]
    more = [*(adk_event("user", "user", part) for part in parts), adk_event("planner", "model", {"text": FORMATTED})]
    filler.messages("adk/travel/ada%40example.com/oslo", *ADK, *more)
    filler.heap("rain.png", chart())
