"""Gets the small results of many tasks in one request. See docs/protocol.md#reading-many-tasks."""

import json
from collections.abc import Generator, Sequence
from contextlib import ExitStack, suppress

from ._connection import Node
from ._errors import BlanketError, Json
from ._http import Cluster, Response, request

# The node's limit for one request.
READS_MAX = 1000


def read_ahead(cluster: Cluster, route: str, options: Json, ids: Sequence[str]) -> Generator[Json]:
    """Yields one answer for each task. If it lacks the result, the caller asks for that singly."""
    done = 0
    while len(ids) - done > 1:
        before = done
        body = options | {"tasks": [{"id": id} for id in ids[done : done + READS_MAX]]}
        for answer in _answers(cluster, route, body):
            yield answer
            done += 1
        if done == before:
            break
    yield from ({"id": id} for id in ids[done:])


def _answers(cluster: Cluster, route: str, body: Json) -> Generator[Json]:
    """Ends early if the response breaks off, or if the node is older and lacks the route."""
    content, headers = json.dumps(body).encode(), {"Content-Type": "application/json"}
    with ExitStack() as stack:

        def begin(node: Node) -> Response:
            return stack.enter_context(request(node, "POST", route, content, headers))

        try:
            response = cluster.through(begin)
        except BlanketError as error:
            if error.code == "NODE_UNREACHABLE":
                raise
            return
        # If the cause of a break lasts, the next request reports it.
        with suppress(BlanketError, ValueError):
            for task in body["tasks"]:
                answer = json.loads(response.readline())
                if answer.get("id") != task["id"]:
                    return
                yield answer
            # Reading to the end keeps the connection for the next request.
            response.read()
