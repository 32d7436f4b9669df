"""The requests that need no `Task`. They take ids, and return tasks as REST does."""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import batched
from typing import Any
from urllib.parse import quote, unquote

from ._connection import Node
from ._errors import BlanketError, Json, TaskFailed, failure_of, log, refusal
from ._http import Cluster, ask, request, with_query
from ._plain import camel_case
from ._resume import fetch_file

FINAL_STATES = {"SUCCESS", "ERROR", "TIMEDOUT", "STOPPED", "EXPIRED", "SKIPPED", "LOST"}
# That many fit into the 8 KiB that proxies allow for a request line.
IDS_PER_REQUEST = 200
# A cancel is answered once the processes have exited, which a grace can delay by 10 minutes.
CANCEL_TIMEOUT_SECONDS = 900
WARNINGS_REMEMBERED_MAX = 100


def has_ended(task: Json) -> bool:
    return task["state"] in FINAL_STATES


class Session:
    """The part of `Client` that tasks use."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._warnings: set[str] = set()

    def cancel(self, **filters: Any) -> None:
        """Cancels the unfinished tasks that match these filters, and waits for them to stop."""
        body = {"action": "cancel", "filter": camel_case(filters)}
        if not filters or None in filters.values():
            raise ValueError("cancel needs a filter, such as label= or ids=, and none may be None")
        while True:
            answer = self._cluster.through(
                lambda node: ask(node, "POST", "/task/bulk", body, CANCEL_TIMEOUT_SECONDS)
            )
            failures = {failure["id"]: failure for failure in answer["failures"]}
            for task in self._list(list(failures)):
                if not has_ended(task):
                    raise refusal(failures[task["id"]])
            if "limit" in filters or answer["matched"] <= answer["done"] + len(failures):
                return

    def request(self, method: str, path: str, body: Any = None, **query: Any) -> Any:
        """Calls any route that answers in JSON. Only a GET is repeated if it may have arrived."""
        target = with_query(path, camel_case(query))
        return self._cluster.through(lambda node: ask(node, method, target, body), method == "GET")

    def _find(self, reference: str) -> Json:
        task: Json = self.request("GET", f"/task/{quote(reference, safe='')}")
        return task

    def _list(self, ids: Sequence[str] | None = None, **filters: Any) -> Iterator[Json]:
        query = camel_case(filters)
        if ids is None:
            yield from self._pages(query)
            return
        for some in batched(ids, IDS_PER_REQUEST, strict=False):
            yield from self._pages(query | {"ids": list(some)})

    def _pages(self, query: Json) -> Iterator[Json]:
        def page(cursor: str | None, node: Node) -> tuple[list[Json], str]:
            path = with_query("/task/", {"limit": 1000, **query, "cursor": cursor})
            with request(node, "GET", path) as response:
                return response.json(), response.headers.get("Link", "")

        cursor = None
        while True:
            found, link = self._cluster.through(partial(page, cursor))
            yield from found
            if "limit" in query or not (match := re.search("[?&]cursor=([^&>]+)", link)):
                return
            cursor = unquote(match[1])
            query.pop("offset", None)

    def _members(self, id: str) -> list[Json]:
        """The members that a group has launched, by step and index."""
        found = list(self._list(parent=id, retried=False))
        steps = list(dict.fromkeys(task["step"] for task in found))
        return sorted(found, key=lambda task: (steps.index(task["step"]), task["index"] or 0))

    def _read(self, id: str, path: str) -> bytes:
        return fetch_file(self._cluster, id, quote(os.fsencode(path)))

    def _failure(self, task: Json) -> TaskFailed:
        stderr = b""
        if task["state"] in ("ERROR", "TIMEDOUT"):
            with suppress(BlanketError):
                stderr = self._cluster.read(f"/task/{task['id']}/log/tail?stream=stderr&n=20")
        return failure_of(task, stderr[-4000:].decode(errors="replace"))

    def _warn_once(self, warning: str, prefix: str = "", key: str = "") -> None:
        if len(self._warnings) > WARNINGS_REMEMBERED_MAX:
            self._warnings.clear()
        if (key or warning) not in self._warnings:
            self._warnings.add(key or warning)
            log.warning("%s%s", prefix, warning)
