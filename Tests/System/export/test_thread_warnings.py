"""Commands on keys warn that they miss the LangGraph threads in session logs."""

from testbed.support.callers import api
from testbed.support.commands import output_of, run


def test_only_commands_that_miss_a_thread_warn(programs, node):
    def warns(command):
        return "warning:" in output_of(programs.raftctl, *command.split(), "--endpoints", node.url)

    missing = ["export --only keys", "export --only keys --prefix langgraph/checkpoints/"]
    missing += [f"del --prefix {rest}" for rest in ["lang --dry-run", "langgraph/checkpoints/t/", "langgraph/"]]
    assert api(node).put("langgraph/checkpoints/t//0b704040~", "a thread on keys").status == 201
    assert not any(map(warns, missing))

    assert api(node).put("langgraph/checkpoints/t//0b7040400b704040~", "marker").status == 201
    assert api(node).ask("POST", "/v1/sessions/langgraph%2Ft", json={"append": [{"data": 1}]}).status == 200
    assert not any(map(warns, ["export", "export --prefix langgraph/", "del --prefix langgraph/store/"]))
    status, output = run(programs.raftctl, "export", "--prefix=langgraph/checkpoints/", "--endpoints", node.url)
    assert status == 1 and "not exported: 1 LangGraph thread" in output
    assert all(map(warns, missing))
