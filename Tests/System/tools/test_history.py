"""The list of releases, whose last one the compatibility jobs compare with the current code."""

from testbed import history


def test_releases_are_ordered_by_their_numbers(tmp_path, monkeypatch):
    versions = ["0.1", "0.9", "0.10", "1.0"]
    for version in versions:
        (tmp_path / version).mkdir()
        (tmp_path / version / "commit").write_text("abc\n")
    monkeypatch.setattr(history, "RELEASED", tmp_path)
    assert list(history.releases()) == versions
