"""The chart of docs/PERFORMANCE.md."""

from xml.etree import ElementTree

import pytest
from benchmarks import chart
from benchmarks.comparisons import Comparison


def test_the_published_chart_shows_the_recorded_data():
    assert chart.IMAGE.read_text() == chart.draw(chart.all_recorded(), chart.conditions()), "run scripts/measure chart"


@pytest.mark.parametrize(
    ("unit", "style", "factor", "peer"), [("/s", "worse", "2.0×", "40/s, A & B"), ("ms", "better", "1.5×", "30 ms, C")]
)
def test_a_bar_compares_with_the_best_peer(unit, style, factor, peer):
    groups = {"Group": [Comparison("a <load>", unit, 20, {"A & B": 40, "C": 30})]}
    image = ElementTree.fromstring(chart.draw(groups, []))
    workload, bar, label, _, other = list(image)[-5:]
    assert (workload.text, bar.get("class"), label.text, other.text) == ("a <load>", style, factor, peer)
    even = float(image.find("*[@class='even']").get("d")[1:].split()[0])
    left, width = float(bar.get("x")), float(bar.get("width"))
    assert (left + width if style == "worse" else left) == pytest.approx(even)
