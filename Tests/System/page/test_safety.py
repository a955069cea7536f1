"""What the page may not do, whatever it is shown; and who can use it."""

from urllib.parse import quote

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Route, expect

from .world import DESKTOP, HOSTILE, PHONE, World

VIEWS = ["cluster", "keys?prefix=config/", "sessions", "log?session=alpha", "forks?session=alpha", "heaps", "leases"]
VIEWS += ["log?session=chat", "heap?name=heap-00", "usage", "find?prefix=chat&text=forecast"]
FIND_VIOLATIONS = "axe.run({ resultTypes: ['violations'] }).then((results) => results.violations)"
VISIBLE = HOSTILE.replace("\u202e", r"\u{202e}").replace("\u0007", r"\u{7}")


def test_names_and_values_are_text(world: World) -> None:
    page = world.open("keys?prefix=hostile/")
    page.get_by_role("button", name=VISIBLE).click()
    expect(page.locator("pre")).to_have_text(VISIBLE)
    page.goto(f"{world.cluster.nodes[0].url}/ui#log?session={quote(HOSTILE)}")
    page.get_by_role("button", name="#0").click()
    expect(page.locator("pre")).to_have_text(VISIBLE)
    page.get_by_role("link", name="All sessions").click()
    row = page.locator("main tbody").filter(has=page.get_by_role("link", name=VISIBLE, exact=True))
    expect(row.locator("[data-label=Preview]")).to_have_text(VISIBLE)
    page.get_by_role("link", name=f"{VISIBLE}-0").click()
    expect(page.locator("pre")).to_have_text(VISIBLE)
    expect(page.locator(".chip")).to_have_text(f"{VISIBLE}={VISIBLE}")
    expect(page.locator("img")).to_have_count(0)


def test_token_is_asked_for_and_sent(world: World) -> None:
    def answer(route: Route) -> None:
        if route.request.headers.get("authorization") == "Bearer secret":
            route.continue_()
        else:
            route.fulfill(status=401, json={"error": "a token is needed", "code": "unauthorized"})

    page = world.open("leases")
    page.route("**/v1/**", answer)
    page.reload()
    for token, shown in [("wrong", "This token was rejected."), ("secret", "Healthy.")]:
        page.get_by_label("Token").fill(token)
        page.keyboard.press("Enter")
        expect(page.locator("h1")).to_contain_text(shown)
    expect(page.locator("main tbody")).to_have_count(4)
    assert page.evaluate("localStorage.length") == 0
    world.allow_status(401)


def test_nothing_is_asked_while_the_tab_is_hidden(world: World) -> None:
    page = world.open("keys")
    expect(page.locator("h1")).to_contain_text("Healthy.")
    page.evaluate(
        "Object.defineProperty(document, 'hidden', { value: true });"
        "document.dispatchEvent(new Event('visibilitychange'))"
    )
    asked = []
    page.on("request", lambda request: asked.append(request.url))
    # Requests that complete the first view may come late. A page that polls is never quiet for two intervals.
    for _ in range(10):
        asked.clear()
        page.wait_for_timeout(4500)
        if not asked:
            break
    assert asked == []


def test_everybody_can_use_it(world: World) -> None:
    """Contrast, names and roles by axe, on large and on small screens, light and dark."""
    # Without motion, since colours would be measured during their transition.
    page = world.open("leases", reduced_motion="reduce")
    expect(page.locator("main td").first).to_be_visible()
    page.evaluate(Axe().axe_script)
    for view in VIEWS:
        # So that the previous view cannot be taken for this one.
        page.locator("main").evaluate("main => main.replaceChildren()")
        page.goto(f"{world.cluster.nodes[0].url}/ui#{view}")
        expect(page.locator("nav [aria-current]")).to_have_count(1)
        expect(page.locator("main td, main .turn, main pre").first).to_be_visible()
        for scheme, size in [("light", DESKTOP), ("dark", DESKTOP), ("light", PHONE), ("dark", PHONE)]:
            page.emulate_media(color_scheme=scheme)
            page.set_viewport_size(size)
            violations = page.evaluate(FIND_VIOLATIONS)
            assert not violations, f"{view}, {scheme}, {size['width']} px: {violations}"
            assert page.evaluate("document.documentElement.scrollWidth") <= size["width"], f"{view} is too wide"


def test_phones_show_the_verdict_and_the_members_first(world: World) -> None:
    page = world.open(viewport=PHONE)
    members = page.locator(".members tbody")
    expect(members).to_have_count(3)
    assert page.locator("h1").bounding_box()["y"] < 40
    assert members.last.bounding_box()["y"] < PHONE["height"]
