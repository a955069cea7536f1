"""raftctl shows titles, and finds the stored form of a name that /ui shows decoded."""

import json

from testbed.support.commands import run


def test_decoded_names_lead_to_the_stored_ones_and_titles_are_listed(programs, member):
    def raftctl(*words):
        return run(programs.raftctl, *words, f"--endpoints={member.cluster_address}")

    titles = {
        "openai/ada%2Fc1": {"title": " A trip\x1b[2J "},
        "openai/zo%C3%AB%40example.com/c1": {"summary": json.dumps({"first_prompt": "Hello"})},
        "openai/zo\u00eb@example.org": {"title": 7},
    }
    for name, state in titles.items():
        document = member.data / "write.json"
        document.write_text(json.dumps({"append": [{"data": "text"}], "set": state}))
        assert raftctl("session", "write", name, document).status == 0
    head, *rows = raftctl("sessions").output.splitlines()
    assert [row[head.index("TITLE") :] for row in rows[:2]] == [r"A trip\u{1b}[2J", "Hello"]
    assert rows[2].endswith(" -")

    for command, status in [(["log"], 2), (["log", "-f"], 2), (["session", "show"], 2), (["session", "delete"], 0)]:
        outcome = raftctl(*command, "openai/ada/c1")
        assert outcome.status == status and "stored as openai/ada%2Fc1:" in outcome.output
    for command in ["sessions"], ["session", "delete", "--prefix"]:
        assert "stored as openai/ada%2F:" in raftctl(*command, "openai/ada/").output
    assert "stored as openai/zo%C3%AB%40example.com/c1:" in raftctl("log", "openai/zo\u00eb@example.com/c1").output
    assert "stored as" not in raftctl("log", "openai/ada/c").output
    assert raftctl("sessions", "openai/bob/") == (0, "")
    assert len(raftctl("sessions").output.splitlines()) == 4
