"""What the structure of a graph shows about its nodes."""

from collections.abc import Iterator, Sequence
from typing import Any


def shared_subgraph(graph: Any, name: str) -> Any:
    """The graph that is itself this node, if it hands its `messages` to its parent. Otherwise None."""
    node = _node(graph, name)
    return node if "messages" in (getattr(node, "output_channels", None) or ()) else None


def shared_node(root: Any, path: Sequence[str]) -> Any:
    """The node at this path, if the messages that it returns reach the thread. Code that calls a graph may drop its."""
    graph = root
    for name in path[:-1]:
        graph = shared_subgraph(graph, name)
    return _node(graph, path[-1]) if path else None


def tool_nodes(root: Any) -> Iterator[tuple[str, Any]]:
    """Each ToolNode with its name, in all subgraphs."""
    for graph in root, *(each for _, each in root.get_subgraphs(recurse=True)):
        for name, node in getattr(graph, "nodes", {}).items():
            if hasattr(node.bound, "tools_by_name"):
                yield name, node.bound


def _node(graph: Any, name: str) -> Any:
    return getattr(getattr(graph, "nodes", {}).get(name), "bound", None)
