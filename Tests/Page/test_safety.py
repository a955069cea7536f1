"""What the page may not do, whatever it is shown; and who can use it."""

from urllib.parse import quote

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Route, expect
from world import DESKTOP, HOSTILE, PHONE, World

VIEWS = ["cluster", "keys?prefix=config/", "sessions", "log?session=alpha", "forks?session=alpha", "heaps", "leases"]
VIEWS += ["log?session=chat"]
VISIBLE = HOSTILE.replace("\u202e", r"\u{202e}").replace("\u0007", r"\u{7}")


def test_names_and_values_are_text(world: World) -> None:
    page = world.open("keys?prefix=hostile/")
    page.get_by_role("button", name=VISIBLE).click()
    expect(page.locator("pre")).to_have_text(VISIBLE)
    page.goto(f"{world.cluster.nodes[0].url}/ui#log?session={quote(HOSTILE)}")
    page.get_by_role("button", name="#0").click()
    expect(page.locator("pre")).to_have_text(VISIBLE)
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
    for token, shown in [("wrong", "This token is not accepted."), ("secret", "Healthy.")]:
        page.get_by_label("Token").fill(token)
        page.keyboard.press("Enter")
        expect(page.locator("h1")).to_contain_text(shown)
    expect(page.locator("main tbody")).to_have_count(4)
    assert page.evaluate("localStorage.length") == 0
    world.complaints = [complaint for complaint in world.complaints if "401" not in complaint]


def test_nothing_is_asked_while_the_tab_is_hidden(world: World) -> None:
    page = world.open("keys")
    expect(page.locator("h1")).to_contain_text("Healthy.")
    page.evaluate(
        "Object.defineProperty(document, 'hidden', { value: true });"
        "document.dispatchEvent(new Event('visibilitychange'))"
    )
    page.wait_for_timeout(500)
    asked = []
    page.on("request", lambda request: asked.append(request.url))
    page.wait_for_timeout(4500)
    assert asked == []


def test_everybody_can_use_it(world: World) -> None:
    """Contrast, names and roles by axe, on large and on small screens, light and dark."""
    for scheme, size in [("light", DESKTOP), ("dark", DESKTOP), ("light", PHONE), ("dark", PHONE)]:
        page = world.open(color_scheme=scheme, viewport=size)
        for view in VIEWS:
            page.goto(f"{world.cluster.nodes[0].url}/ui#{view}")
            expect(page.locator("nav [aria-current]")).to_have_count(1)
            expect(page.locator("main td, main .turn").first).to_be_visible()
            violations = Axe().run(page).response["violations"]
            assert not violations, f"{view}, {scheme}, {size['width']} px: {violations}"
            assert page.evaluate("document.documentElement.scrollWidth") <= size["width"], f"{view} is too wide"


def test_phones_show_the_verdict_and_the_members_first(world: World) -> None:
    page = world.open(viewport=PHONE)
    members = page.locator(".members tbody")
    expect(members).to_have_count(3)
    assert page.locator("h1").bounding_box()["y"] < 40
    assert members.last.bounding_box()["y"] < PHONE["height"]
