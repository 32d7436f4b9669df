"""Submitting tasks, and what can be done with one."""

from __future__ import annotations

import base64
import codecs
import json
import math
import os
import re
import shlex
import time
import uuid
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any, Literal
from urllib.parse import quote, unquote

from ._blobs import Blob, send_missing, timeout_for
from ._connection import Node
from ._download import report, save, unpack
from ._errors import BlanketError, Json, TaskFailed, failure_of, log, refusal
from ._http import NODE_FAILURES, PAUSE_SECONDS, Cluster, ask, request, with_query
from ._merge import NOTHING_SENT, Merge, Sent, make_directory, sent_of
from ._packs import STREAMS, Piece, bytes_of, codes_of, split_log
from ._settings import resolve
from ._uploads import UPLOADS_MAX, Files, LocalPath, Upload, sources_of, uploads_of

Stream = Literal["both", "stdout", "stderr"]

# Half of the timeout of a request.
LONG_POLL_SECONDS = 15
FINAL_STATES = {"SUCCESS", "ERROR", "TIMEDOUT", "STOPPED", "EXPIRED", "SKIPPED", "LOST"}
# That many fit into the 8 KiB that proxies allow for a request line.
IDS_PER_REQUEST = 200
# A cancel is answered once the processes have exited.
CANCEL_TIMEOUT_SECONDS = 300
WARNINGS_REMEMBERED_MAX = 100
OLDER_NODE = "a node runs an older version; upgrade it"


@dataclass(frozen=True)
class Submission:
    fields: Json
    uploads: Sequence[Upload] = ()
    # The files of an array's members.
    item_blobs: Sequence[Blob] = ()

    def to_json(self) -> Json:
        uploads = [upload.to_json() for upload in self.uploads]
        return self.fields | ({"uploads": uploads} if uploads else {})

    def blobs(self) -> list[Blob]:
        return [*(upload.blob for upload in self.uploads), *self.time_lists(), *self.item_blobs]

    def time_lists(self) -> list[Blob]:
        return [upload.times for upload in self.uploads if upload.times]

    def adding(self, *uploads: Upload, **variables: str) -> Submission:
        fields = self.fields | {"environment": self.fields.get("environment", {}) | variables}
        return replace(self, fields=fields, uploads=[*self.uploads, *uploads])


def fields_of(options: Mapping[str, Any]) -> Json:
    """Turns keyword arguments into the fields of a submission. The node checks them."""
    fields = _camel_case(options)
    if "env" in fields:
        fields["environment"] = fields.get("environment", {}) | fields.pop("env")
    for name in ("cpus", "memory", "gpus", "pids"):
        if name in fields:
            fields.setdefault("resources", {})[name] = fields.pop(name)
    if isinstance(fields.get("array"), dict):
        fields["array"] = _camel_case(fields["array"])
    return fields


def _camel_case(options: Mapping[str, Any]) -> Json:
    plain = json.loads(json.dumps(options, default=_plain, allow_nan=False))
    return {
        re.sub("_(.)", lambda match: match[1].upper(), name): value
        for name, value in plain.items()
        if value is not None
    }


def _plain(value: Any) -> Any:
    match value:
        case Task():
            return value.id
        case timedelta():
            return value.total_seconds()
        case datetime():
            return value.astimezone().isoformat(timespec="milliseconds")
        case os.PathLike():
            return os.fspath(value)
        case Mapping():
            return dict(value)
        case set() | range():
            return sorted(value)
    raise TypeError(f"a task option cannot be {value!r}; pass a string or a number")


class Client:
    """A cluster, found as the `blanket` command finds it. Threads can share one client."""

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        ca: LocalPath | None = None,
        context: str | None = None,
    ) -> None:
        text = url if url is None or isinstance(url, str) else ",".join(url)
        self._cluster = Cluster(resolve(text, token, os.fspath(ca) if ca else None, context))
        self._warnings: set[str] = set()
        self._last_sent = NOTHING_SENT

    @property
    def urls(self) -> list[str]:
        return [node.url for node in self._cluster.nodes]

    def run(self, command: str | Sequence[LocalPath], *, files: Files = (), **options: Any) -> Task:
        """Submits a bash command line, or a program and its arguments. Options are as for `submit`."""
        line = command if isinstance(command, str) else shlex.join(map(os.fsdecode, command))
        if not line.strip():
            raise ValueError("the command is empty")
        options["env"] = {**(options.get("env") or {}), "DEFAULT_COMMAND": line}
        return self.submit("bash_task", files=files, **options)

    def submit(self, type: str, *, files: Files = (), **options: Any) -> Task:
        """Submits a task of this type.

        The options are `env`, `cpus`, `memory`, `gpus`, `pids`, and every field of `POST /task/`
        in snake case, such as `name`, `tags`, `timeout`, `retries`, `on_lost` and `after`.
        """
        fields = fields_of({"type": type, **options})
        started_at = time.time_ns() // 1_000_000
        uploads = uploads_of(sources_of(files))
        sent = self._last_sent = sent_of(uploads, started_at, self._last_sent)
        [result] = self._submit([Submission(fields, uploads)])
        if isinstance(result, BlanketError):
            raise result
        task = Task(self, result)
        task._sent = sent
        return task

    def task(self, reference: str) -> Task:
        """Finds a task by its id, a prefix of that, its name or its key."""
        if not reference:
            raise ValueError("the task's id or name is empty")
        return Task(self, self.request("GET", f"/task/{quote(reference, safe='')}"))

    def tasks(self, *, ids: Sequence[str] | None = None, **filters: Any) -> Iterator[Task]:
        """All tasks that match these filters of `GET /task/`, or the first `limit` of them."""
        query = _camel_case(filters)
        if ids is None:
            yield from self._list(query)
            return
        for start in range(0, len(ids), IDS_PER_REQUEST):
            yield from self._list(query | {"ids": ids[start : start + IDS_PER_REQUEST]})

    def cancel(self, **filters: Any) -> None:
        """Cancels the unfinished tasks that match these filters, and waits for them to stop."""
        body = {"action": "cancel", "filter": _camel_case(filters)}
        if not filters or None in filters.values():
            raise ValueError("cancel needs a filter, such as label= or ids=, and none may be None")
        while True:
            answer = self._cluster.through(
                lambda node: ask(node, "POST", "/task/bulk", body, CANCEL_TIMEOUT_SECONDS)
            )
            failures = {failure["id"]: failure for failure in answer["failures"]}
            for task in self.tasks(ids=list(failures)):
                if not task.ended:
                    raise refusal(failures[task.id])
            if "limit" in filters or answer["matched"] <= answer["done"] + len(failures):
                return

    def request(self, method: str, path: str, body: Any = None, **query: Any) -> Any:
        """Calls any route that answers in JSON. Only a GET is repeated if it may have arrived."""
        target = with_query(path, _camel_case(query))
        return self._cluster.through(lambda node: ask(node, method, target, body), method == "GET")

    def _list(self, query: Json) -> Iterator[Task]:
        def page(cursor: str | None, node: Node) -> tuple[list[Json], str]:
            path = with_query("/task/", {"limit": 1000, **query, "cursor": cursor})
            with request(node, "GET", path) as response:
                return response.json(), response.headers.get("Link", "")

        cursor = None
        while True:
            found, link = self._cluster.through(partial(page, cursor))
            yield from (Task(self, fields) for fields in found)
            if "limit" in query or not (match := re.search("[?&]cursor=([^&>]+)", link)):
                return
            cursor = unquote(match[1])
            query.pop("offset", None)

    def _submit(self, submissions: Sequence[Submission]) -> list[Json | BlanketError]:
        """Submits with modification times, or without them if the cluster cannot keep them."""
        crowded = f"they need more than a task's {UPLOADS_MAX} uploads; pass fewer paths in files="
        fitting = [
            self._undated(one, crowded)
            if len(one.uploads) + len(one.time_lists()) > UPLOADS_MAX
            else one
            for one in submissions
        ]
        results = self._post(fitting)
        if refused := [at for at, result in enumerate(results) if _refuses_times(result)]:
            again = self._post([self._undated(fitting[at], OLDER_NODE) for at in refused])
            for at, result in zip(refused, again, strict=True):
                results[at] = result
        return results

    def _undated(self, submission: Submission, cause: str) -> Submission:
        if any(upload.is_dated for upload in submission.uploads):
            self._warn_once(f"the files' modification times are not kept, because {cause}.")
        return replace(submission, uploads=[upload.undated() for upload in submission.uploads])

    def _warn_once(self, warning: str, prefix: str = "") -> None:
        if len(self._warnings) > WARNINGS_REMEMBERED_MAX:
            self._warnings.clear()
        if warning not in self._warnings:
            self._warnings.add(warning)
            log.warning("%s%s", prefix, warning)

    def _post(self, submissions: Sequence[Submission]) -> list[Json | BlanketError]:
        if len(self._cluster.nodes) > 1:
            submissions = [
                replace(one, fields={"key": f"auto-{uuid.uuid4()}"} | one.fields)
                for one in submissions
            ]
        is_keyed = all("key" in one.fields for one in submissions)
        blobs = [blob for submission in submissions for blob in submission.blobs()]

        def upload(node: Node) -> Node:
            nonlocal submissions
            if not send_missing(node, blobs):
                submissions = [self._undated(one, OLDER_NODE) for one in submissions]
            return node

        holder = self._cluster.through(upload) if blobs else None
        was_sent = False

        def post(node: Node) -> list[Json]:
            nonlocal was_sent
            if node is not holder:
                upload(node)
            was_sent = True
            bodies = [submission.to_json() for submission in submissions]
            if len(bodies) == 1:
                return [{"task": ask(node, "POST", "/task/", bodies[0], timeout_for(blobs))}]
            results: list[Json] = ask(node, "POST", "/task/", bodies, timeout_for(blobs))
            for result in results:
                if is_keyed and result.get("code") in NODE_FAILURES:
                    raise refusal(result)
            return results

        try:
            results = self._cluster.through(post, is_keyed)
        except BlanketError as error:
            if _refuses_times(error):
                return [error] * len(submissions)
            if is_keyed and was_sent and error.code in NODE_FAILURES:
                key = submissions[0].fields["key"]
                error.args = (f"{error}; a node may have accepted the task {key}.",)
            raise
        for result in results:
            for warning in result.get("task", {}).get("warnings", ()):
                self._warn_once(warning, f"task {result['task']['id'][:8]}: ")
        return [result.get("task") or refusal(result) for result in results]


def _refuses_times(result: Json | BlanketError) -> bool:
    if not isinstance(result, BlanketError) or result.code != "FEATURE_UNSUPPORTED":
        return False
    return "file-times" in result.details.get("features", ())


class Task:
    """A task or a group. `fields` is what REST returned at the last `wait` or `refresh`."""

    def __init__(self, client: Client, fields: Json) -> None:
        self.id: str = fields["id"]
        self.fields = fields
        self._client = client
        self._cluster = client._cluster
        self._sent: Sent = NOTHING_SENT

    def __repr__(self) -> str:
        return f"<Task {self.id[:8]} {self.state}>"

    @property
    def state(self) -> str:
        return str(self.fields["state"])

    @property
    def ended(self) -> bool:
        return self.state in FINAL_STATES

    def refresh(self) -> Task:
        try:
            self.fields = self._client.request("GET", f"/task/{self.id}")
        except BlanketError as error:
            raise BlanketError(f"task {self.id}: {error}", error.code, error.details) from None
        return self

    def wait(self, timeout: float | None = None, *, check: bool = True) -> Task:
        """Waits for the end. Raises TaskFailed unless the task succeeded or `check` is false."""
        start = time.monotonic()
        limit = math.inf if timeout is None else timeout
        is_old_node = False
        while not self.refresh().ended:
            waited = time.monotonic() - start
            if waited >= limit:
                raise TimeoutError(f"task {self.id} is still {self.state} after {timeout} s")
            try:
                if not is_old_node and self._long_poll(limit - waited).ended:
                    break
            except BlanketError as error:
                # Nodes up to 0.3.0 refuse the parameter. `refresh` deals with any other error.
                is_old_node = error.code == "QUERY_INVALID"
            # The time of a long poll counts towards the pause.
            pause = min(0.02 + waited / 10, 1, limit - waited)
            time.sleep(max(start + waited + pause - time.monotonic(), 0))
        if check and self.state != "SUCCESS":
            raise self.failure()
        return self

    def _long_poll(self, seconds: float) -> Task:
        path = f"/task/{self.id}?wait={math.ceil(min(seconds, LONG_POLL_SECONDS) * 1000)}ms"
        self.fields = self._cluster.through(
            lambda node: ask(node, "GET", path), is_repeatable=False
        )
        return self

    def failure(self) -> TaskFailed:
        """The exception for a task that did not succeed, with the end of its stderr."""
        stderr = b""
        if self.state in ("ERROR", "TIMEDOUT"):
            with suppress(BlanketError):
                stderr = self._cluster.read(f"/task/{self.id}/log/tail?stream=stderr&n=20")
        return failure_of(self.fields, stderr[-4000:].decode(errors="replace"))

    def cancel(self) -> None:
        self._client.cancel(ids=[self.id])
        self.refresh()

    def members(self) -> list[Task]:
        """The members that a group has launched, by step and index."""
        found = list(self._client.tasks(parent=self.id, retried=False))
        steps = list(dict.fromkeys(task.fields["step"] for task in found))
        return sorted(found, key=lambda t: (steps.index(t.fields["step"]), t.fields["index"] or 0))

    def logs(self, stream: Stream = "both") -> str:
        """The output so far. For a group, that of its members in order."""
        if self.fields.get("group"):
            return "".join(member._member_logs(stream) for member in self._started_members())
        return "".join(_decode(self._log(stream, follow=False)))

    def follow(self, stream: Stream = "both") -> Iterator[str]:
        """Yields the output as it is written, until the task ends. Not for a group."""
        return _decode(self._log(stream, follow=True))

    def read(self, path: str) -> bytes:
        """The content of one file in the task's directory."""
        return self._cluster.read(f"/results/{self.id}/{quote(os.fsencode(path))}")

    def download(self, directory: LocalPath, *, changed: bool = False) -> Path:
        """Copies the task's directory. A local file that differs is kept as NAME.~1~.

        If this object came from `run` or `submit`, your later changes to its inputs stay in place.
        """
        root = Path(directory)
        omissions = list(self._download(root, changed))
        report(omissions)
        return root

    def _download(self, root: Path, changed: bool) -> Iterator[Json]:
        """Yields what was left out of each archive."""
        if not self.fields.get("group"):
            yield self._unpack(root, changed)
            return
        root.mkdir(parents=True, exist_ok=True)
        for member in self._started_members():
            folder, is_pack = root, "pack" in member.fields
            for part in (member.fields["step"], None if is_pack else member.fields["index"]):
                if part not in (None, ""):
                    folder = make_directory(folder / re.sub(r"^\.|/", "_", str(part)))
            if is_pack:
                yield from member._download_items(folder)
            else:
                yield from member._download(folder, changed)

    def _unpack(self, root: Path, changed: bool, folders: Container[str] | None = None) -> Json:
        path = with_query(f"/task/{self.id}/archive.tar.gz", {"changed": changed or None})
        merge = Merge(root, self._sent, changed)

        def fetch(node: Node) -> Json:
            with request(node, "GET", path) as response:
                return unpack(response, merge, folders)

        return self._cluster.through(fetch)

    def _started_members(self) -> list[Task]:
        # A pack that has not started may have kept items.
        keys = ("group", "attempt", "pack")
        return [task for task in self.members() if any(map(task.fields.get, keys))]

    def _member_logs(self, stream: Stream) -> str:
        if "pack" not in self.fields:
            return self.logs(stream)
        logs = {index: log for _, items in self._items(stream) for index, log in items.items()}
        return "".join(text for index in sorted(logs) for text in _decode(logs[index]))

    def _download_items(self, root: Path) -> Iterator[Json]:
        for pack, items in self._items("both"):
            yield pack._unpack(root, False, set(map(str, items)))
            for index, pieces in items.items():
                folder = make_directory(root / str(index))
                for stream in STREAMS:
                    content = b"".join(bytes_of(data) for name, data in pieces if name == stream)
                    save(folder / f"blanket.{stream}.log", content)

    def _items(self, stream: Stream) -> Iterator[tuple[Task, dict[int, list[Piece]]]]:
        """This pack and those that ran its kept items, each with its items' logs by index."""
        pack, wanted = self, set(range(self.fields["pack"]["size"]))
        while wanted:
            codes = codes_of(pack.fields["pack"]["items"])
            own = {offset for offset in wanted if codes[offset] != "k"}
            if own and pack.fields["startedAt"]:
                # The log comes first, so that the report of a running pack covers all of it.
                found = split_log(list(pack._log(stream, follow=False)), pack._report(), codes)
                if any(codes[offset] == "s" for offset in own - found.keys()):
                    raise BlanketError(f"the report of the pack {pack.id} is missing", "FILES_GONE")
                yield pack, dict(found[offset] for offset in own & found.keys())
            wanted -= own
            if wanted:
                pack = self._client.task(pack.fields["retryOf"])

    def _report(self) -> bytes:
        try:
            return self.read("blanket.pack")
        except BlanketError as error:
            if error.code != "FILE_UNKNOWN":
                raise
            if self.ended:
                log.warning("the pack %s has no report: %s", self.id, self.fields["reason"])
            return b""

    def _log(self, stream: Stream, follow: bool) -> Iterator[Piece]:
        path = with_query(f"/task/{self.id}/log/bytes", {"stream": stream, "follow": follow})
        position = ""
        while True:
            with self._cluster.stream(path, position) as response:
                for event in response.events():
                    name, data = event.get("event", ""), event["data"]
                    position = event.get("id", position)
                    if name in STREAMS:
                        yield name, base64.b64decode(data)
                    elif name == "cut":
                        cut = json.loads(data)
                        yield cut["stream"], cut["sizeBytes"]
                    elif name == "end":
                        follow = False
                # The log of an unfinished task has no `end` event.
                if not follow:
                    return
            time.sleep(PAUSE_SECONDS)


def _decode(pieces: Iterable[Piece]) -> Iterator[str]:
    decoders = {name: codecs.getincrementaldecoder("utf-8")("replace") for name in STREAMS}
    for name, data in pieces:
        yield decoders[name].decode(bytes_of(data))
    yield from filter(None, (one.decode(b"", True) for one in decoders.values()))
