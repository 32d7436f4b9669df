"""What can be done with a task."""

from __future__ import annotations

import base64
import codecs
import json
import math
import os
import re
import time
from collections.abc import Container, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal
from urllib.parse import quote

from ._blobs import send_missing, timeout_for
from ._connection import Node
from ._download import report, unpack
from ._errors import BlanketError, Json, TaskFailed, failure_of, log
from ._exclude import fits_in_request, in_each_folder, read_patterns, warn_of_environments
from ._http import PAUSE_SECONDS, ask, is_outage, patience, with_query
from ._items_table import save_items_table
from ._merge import Download, Merge, make_directory
from ._packs import STREAMS, Piece, bytes_of, download_items, items_of
from ._results import Trust, check_kind, result_of, results_of
from ._resume import fetch_file, fetch_tarball
from ._type_file import check_related, is_path, is_workflow, read_type_file, warn_of_unsent
from ._uploads import LocalPath
from ._versions import NOTHING_SENT, Sent

if TYPE_CHECKING:
    from ._client import Client

Stream = Literal["both", "stdout", "stderr"]

# Half of the timeout of a request.
LONG_POLL_SECONDS = 15
FINAL_STATES = {"SUCCESS", "ERROR", "TIMEDOUT", "STOPPED", "EXPIRED", "SKIPPED", "LOST"}


@dataclass
class Cursor:
    """How far a log has been read."""

    position: str = ""


class Task:
    """A task or a group. `fields` is what REST returned at the last `wait` or `refresh`."""

    def __init__(self, client: Client, fields: Json) -> None:
        self.id: str = fields["id"]
        self.fields = fields
        self._client = client
        self._cluster = client._cluster
        # Only the object that a submission returned has it.
        self._sent: Sent | None = None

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
        while not self._refresh_within(start + limit - time.monotonic()).ended:
            self._warn_of_deadlock()
            waited = time.monotonic() - start
            if waited >= limit:
                raise TimeoutError(f"task {self.id} is still {self.state} after {timeout} s")
            # `refresh` deals with any error.
            with suppress(BlanketError):
                if self._long_poll(limit - waited).ended:
                    break
            # The time of a long poll counts towards the pause.
            pause = min(0.02 + waited / 10, 1, limit - waited)
            time.sleep(max(start + waited + pause - time.monotonic(), 0))
        if check and self.state != "SUCCESS":
            raise self.failure()
        return self

    def result(self, timeout: float | None = None, *, trust: Trust = False) -> Any:
        """Waits for a call of an `Executor`, and returns its value or raises its exception.

        Loading a result can run code. So if other owners have submitted, edited or retried the
        task, `trust` must have their names, or be True for everyone.
        """
        check_kind(self, is_map=False)
        with patience(math.inf if timeout is None else timeout):
            return result_of(self.wait(timeout, check=False), trust)

    def results(
        self, timeout: float | None = None, *, trust: Trust = False, return_exceptions: bool = False
    ) -> list[Any]:
        """Like `result`, for a `map`: waits for all calls, and returns their values in order."""
        check_kind(self, is_map=True)
        with patience(math.inf if timeout is None else timeout):
            return list(results_of(self.wait(timeout, check=False), trust, return_exceptions))

    def _refresh_within(self, seconds: float) -> Task:
        if seconds > self._cluster.patience:
            return self.refresh()
        try:
            with patience(max(seconds, 0)):
                return self.refresh()
        except BlanketError as error:
            if is_outage(error):
                raise TimeoutError(f"timed out waiting for {error}") from error
            raise

    def _warn_of_deadlock(self) -> None:
        if (cause := self.fields["cause"]) == "held-by-submitters":
            self._client._warn_once(self.fields["reason"], f"task {self.id[:8]}: ", cause)

    def _long_poll(self, seconds: float) -> Task:
        path = f"/task/{self.id}?wait={math.ceil(min(seconds, LONG_POLL_SECONDS) * 1000)}ms"
        with patience(0):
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

    def retry(self, file: LocalPath | None = None) -> Task:
        """Runs an ended task again. A group keeps its id, and repeats only what failed or changed.

        file: the new version of the file that was submitted. Its included files are sent too.
        """
        name = self.fields["type"]
        if file is not None and not is_path(name):
            raise ValueError(f"task {self.id} has the stored type {name}, so it takes no file")
        if file is not None and is_workflow(self.fields):
            check_related(file, self._client.request("GET", f"/task/{self.id}/steps"))
        if is_path(name):
            warn_of_unsent(self.fields, is_file_sent=file is not None)
        uploads = [] if file is None else read_type_file(file)[1]
        blobs = [upload.blob for upload in uploads]
        body = {"uploads": [upload.to_json() for upload in uploads]} if uploads else {}

        def post(node: Node) -> Any:
            send_missing(node, blobs)
            return ask(node, "POST", f"/task/{self.id}/retry", body, timeout_for(blobs))

        task = Task(self._client, self._cluster.through(post, is_repeatable=False)["task"])
        task._sent = self._sent
        return task

    def members(self) -> list[Task]:
        """The members that a group has launched, by step and index."""
        found = list(self._client.tasks(parent=self.id, retried=False))
        steps = list(dict.fromkeys(task.fields["step"] for task in found))
        return sorted(found, key=lambda t: (steps.index(t.fields["step"]), t.fields["index"] or 0))

    def logs(self, stream: Stream = "both") -> str:
        """The output so far. For a group, that of its members in order."""
        if self.fields["group"]:
            return "".join(member._member_logs(stream) for member in self._started_members())
        return "".join(_decode(self._log(stream, follow=False)))

    def follow(self, stream: Stream = "both") -> Iterator[str]:
        """Yields the output as it is written, until the task ends. Not for a group."""
        return _decode(self._log(stream, follow=True))

    def read(self, path: str) -> bytes:
        """The content of one file in the task's directory."""
        return fetch_file(self._cluster, f"/results/{self.id}/{quote(os.fsencode(path))}")

    def download(
        self, directory: LocalPath, *, changed: bool = False, exclude: str | Iterable[str] = ()
    ) -> Path:
        """Copies the task's directory. A local file that differs is kept as NAME.~1~.

        An input that you edited after the submission stays in place. If the task's version is
        needed too, it becomes NAME.~task-1~. `exclude` has patterns to leave out, such as ".venv".
        """
        root = Path(directory)
        # Python 3.10 does not read the Z.
        created = datetime.fromisoformat(self.fields["createdAt"].replace("Z", "+00:00"))
        download = Download(
            root.resolve(),
            self._sent or NOTHING_SENT,
            is_partial=changed,
            exclude=read_patterns(exclude),
            created_at=None if self._sent else round(created.timestamp() * 1000),
            has_uploads=bool(self.fields["files"]),
            has_times="file-times" in self.fields["requires"],
        )
        omissions = list(self._download(root, download))
        if self.fields["group"]:
            save_items_table(self, root)
        if download.returned:
            message = "left out %d of the task's files, which it got from %s and did not change"
            log.warning(message, download.returned, root)
        warn_of_environments(download.environments)
        report(omissions)
        return root

    def _download(self, root: Path, download: Download) -> Iterator[Json]:
        """Yields what was left out of each archive."""
        if not self.fields["group"]:
            yield self._unpack(root, download)
            return
        root.mkdir(parents=True, exist_ok=True)
        for member in self._started_members():
            folder, is_pack = root, "pack" in member.fields
            for part in (member.fields["step"], None if is_pack else member.fields["index"]):
                if part not in (None, ""):
                    folder = make_directory(folder / re.sub(r"^\.|/", "_", str(part)))
            if is_pack:
                yield from download_items(member, folder, download)
            else:
                yield from member._download(folder, download)

    def _unpack(
        self,
        root: Path,
        download: Download,
        folders: Container[str] | None = None,
        item: int | None = None,
    ) -> Json:
        path = f"/task/{self.id}/archive.tar.gz"
        exclude = [one if folders is None else in_each_folder(one) for one in download.exclude]
        use = partial(unpack, merge=Merge(root, download), folders=folders, exclude=exclude)
        query: Json = {"changed": download.is_partial or None, "item": item}
        # The patterns for a pack are longer than the user's. `unpack` applies them in any case.
        if (exclude or download.is_source) and fits_in_request(exclude):
            query |= {"exclude": exclude, "environments": not download.is_source}
        return fetch_tarball(self._cluster, path, query, use)

    def _started_members(self) -> list[Task]:
        # A pack that has not started may have kept items.
        keys = ("group", "attempt", "pack")
        return [task for task in self.members() if any(map(task.fields.get, keys))]

    def _member_logs(self, stream: Stream) -> str:
        if "pack" not in self.fields:
            return self.logs(stream)
        return "".join(text for item in items_of(self) for text in _decode(item.pieces(stream)))

    def _log(
        self, stream: str, follow: bool, cursor: Cursor | None = None, item: int | None = None
    ) -> Iterator[Piece]:
        query = {"stream": stream, "follow": follow, "item": item}
        path = with_query(f"/task/{self.id}/log/bytes", query)
        cursor = cursor or Cursor()
        while True:
            with self._cluster.stream(path, cursor.position) as response:
                for event in response.events():
                    name, data = event.get("event", ""), event["data"]
                    cursor.position = event.get("id", cursor.position)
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
