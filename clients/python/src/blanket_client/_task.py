"""What can be done with a task."""

import hashlib
import math
import os
import re
import time
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from datetime import datetime
from functools import cache
from pathlib import Path
from typing import Any, Literal
from urllib.parse import quote

from ._blobs import send_missing, timeout_for
from ._connection import Node
from ._download import archive_options, download_tarball, report
from ._errors import BlanketError, Json, TaskFailed, log
from ._exclude import read_patterns, warn_of_environments
from ._http import CHUNK_BYTES, TIMEOUT_SECONDS, ask, is_outage, patience, request
from ._inputs import unpack_inputs
from ._items_table import save_items_table
from ._logs import Cursor, pieces_of, read_log, refuse_losses, text_of
from ._merge import Download, make_directory
from ._packs import download_items, items_of
from ._plain import Identified
from ._reads import read_ahead
from ._record import Record
from ._results import Trust, check_kind, result_of, results_of
from ._session import Session, has_ended
from ._type_file import check_related, is_path, is_workflow, read_type_file, warn_of_unsent
from ._uploads import LocalPath
from ._versions import NOTHING_SENT, Sent

type Stream = Literal["both", "stdout", "stderr"]

# Half of the timeout of a request.
LONG_POLL_SECONDS = 15


class Task(Identified):
    """A task or a group. `fields` is what REST returned at the last `wait` or `refresh`."""

    def __init__(self, client: Session, fields: Json) -> None:
        self.id = fields["id"]
        self.fields = fields
        self._client = client
        self._cluster = client._cluster
        # Only the object that a submission returned has it.
        self._sent: Sent | None = None
        # Set if a name of several tasks has found it. That is enough to read, but not to change.
        self._ambiguity: BlanketError | None = None

    def __repr__(self) -> str:
        return f"<Task {self.id[:8]} {self.state}>"

    @property
    def state(self) -> str:
        return str(self.fields["state"])

    @property
    def ended(self) -> bool:
        return has_ended(self.fields)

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
        check_kind(self.fields, is_map=False)
        with patience(math.inf if timeout is None else timeout):
            return result_of(self._client, self.wait(timeout, check=False).fields, trust)

    def results(
        self, timeout: float | None = None, *, trust: Trust = False, return_exceptions: bool = False
    ) -> list[Any]:
        """Like `result`, for a `map`: waits for all calls, and returns their values in order."""
        check_kind(self.fields, is_map=True)
        with patience(math.inf if timeout is None else timeout):
            group = self.wait(timeout, check=False).fields
            return list(results_of(self._client, group, trust, return_exceptions))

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
        return self._client._failure(self.fields)

    def cancel(self) -> None:
        if self._ambiguity is not None:
            raise self._ambiguity
        self._client.cancel(ids=[self.id])
        self.refresh()

    def retry(self, file: LocalPath | None = None, *, copy: bool = False) -> Task:
        """Runs an ended task again. A group keeps its id, and repeats only what failed or changed.

        file: the new version of the file that was submitted. Its included files are sent too.
        copy: runs all of a group again as a new group. The original keeps its results.
        """
        if self._ambiguity is not None:
            raise self._ambiguity
        name = self.fields["type"]
        if file is not None and not is_path(name):
            raise ValueError(f"task {self.id} has the stored type {name}, so it takes no file")
        if file is not None and is_workflow(self.fields):
            check_related(file, self._client.request("GET", f"/task/{self.id}/steps"))
        if is_path(name):
            warn_of_unsent(self.fields, is_file_sent=file is not None)
        uploads = [] if file is None else read_type_file(file)[1]
        blobs = [upload.blob for upload in uploads]

        def post(node: Node) -> Any:
            keeps_git = send_missing(node, blobs)
            body: Json = {"copy": True} if copy else {}
            if uploads:
                body["uploads"] = [upload.to_json(keeps_git) for upload in uploads]
            return ask(node, "POST", f"/task/{self.id}/retry", body, timeout_for(blobs))

        task = Task(self._client, self._cluster.through(post, is_repeatable=False)["task"])
        task._sent = self._sent
        return task

    def members(self) -> list[Task]:
        """The members that a group has launched, by step and index."""
        return [Task(self._client, fields) for fields in self._client._members(self.id)]

    def logs(self, stream: Stream = "both") -> str:
        """The output so far. For a group, that of its members in order.

        If some of it is missing, it raises LOG_INCOMPLETE, whose details have the rest as `text`.
        """
        losses: list[Json] = []
        text = self._text(stream, losses)
        refuse_losses(self.id, losses, text=text)
        return text

    def follow(self, stream: Stream = "both") -> Iterator[str]:
        """Yields the output as it is written, until the task ends. Not for a group.

        If some of it was missing, it then raises LOG_INCOMPLETE.
        """
        cursor = Cursor()
        yield from text_of(read_log(self._cluster, self.id, stream, True, cursor))
        refuse_losses(self.id, cursor.losses)

    def read(self, path: str) -> bytes:
        """The content of one file in the task's directory."""
        return self._client._read(self.id, path)

    def download(
        self, directory: LocalPath, *, changed: bool = False, exclude: str | Iterable[str] = ()
    ) -> Path:
        """Copies the task's directory. A local file that differs is kept as NAME.~1~.

        A file that you edited after the submission, or that the upload left out, stays in place.
        If the task wrote it too, its version becomes NAME.~task-1~, and BlanketError is raised at
        the end. `exclude` has patterns to leave out, such as ".venv".
        """
        root = Path(directory)
        created = datetime.fromisoformat(self.fields["createdAt"])
        download = Download(
            root.resolve(),
            Record(root),
            self._sent or NOTHING_SENT,
            is_partial=changed,
            exclude=read_patterns(exclude),
            created_at=None if self._sent else round(created.timestamp() * 1000),
            has_uploads=bool(self.fields["files"]),
            has_times="file-times" in self.fields["requires"],
            group=self.id if self.fields["group"] else None,
        )
        if not self._sent and not self.fields["group"]:
            download.trees = [one["path"] for one in self.fields["files"] if one.get("unpack")]
            download.sent_hash = cache(self._sent_hash)
        try:
            omissions = list(self._download(root, download))
            if self.fields["group"]:
                download.written += save_items_table(self._client, self.id, download.top)
        finally:
            download.save_record()
        download.set_aside_other_groups()
        if download.returned:
            message = "left out %d of the task's files, which it got from %s and did not change"
            log.warning(message, download.returned, root)
        warn_of_environments(download.environments)
        report(omissions, download.conflicts)
        return root

    def download_inputs(self, directory: LocalPath) -> Path:
        """Saves the uploads as they were sent, in a new or empty directory."""
        root = Path(directory)
        root.mkdir(parents=True, exist_ok=True)
        if any(root.iterdir()):
            raise ValueError(f"{root} is not empty; choose a new or empty directory")
        path = f"/task/{self.id}/inputs.tar.gz"
        # The node is silent while it fetches the files from its peers, at 1 MB/s or more.
        timeout = TIMEOUT_SECONDS + sum(file["sizeBytes"] for file in self.fields["files"]) / 1e6

        def save(node: Node) -> None:
            with request(node, "GET", path, timeout=timeout) as response:
                unpack_inputs(response, root)

        self._cluster.through(save)
        return root

    def _sent_hash(self, path: str) -> str | None:
        """The SHA-256 of the file that was uploaded at this path. None if the cluster has none."""

        def read(node: Node) -> str:
            digest = hashlib.sha256()
            target = f"/task/{self.id}/files/{quote(os.fsencode(path))}"
            with request(node, "GET", target) as response:
                while chunk := response.read(CHUNK_BYTES):
                    digest.update(chunk)
            return digest.hexdigest()

        try:
            return self._cluster.through(read)
        except BlanketError as error:
            if error.code in ("FILE_UNKNOWN", "FILES_GONE"):
                return None
            raise

    def _download(self, root: Path, download: Download) -> Iterator[Json]:
        """Yields what was left out of each archive."""
        if not self.fields["group"]:
            yield download_tarball(self._cluster, self.id, root, download)
            return
        root.mkdir(parents=True, exist_ok=True)
        options = archive_options(download, download.exclude)
        for member, answer in self._members_with("/results/archives", options):
            folder, is_pack = root, "pack" in member.fields
            for part in (member.fields["step"], None if is_pack else member.fields["index"]):
                if part not in (None, ""):
                    folder = make_directory(folder / re.sub(r"^\.|/", "_", str(part)))
            if is_pack:
                yield from download_items(self._client, member.id, folder, download)
            elif archive := answer.get("archive"):
                yield download_tarball(self._cluster, member.id, folder, download, archive=archive)
            else:
                yield from member._download(folder, download)

    def _members_with(self, route: str, options: Json) -> Iterator[tuple[Task, Json]]:
        """Each member that has started, with the route's answer. Groups and packs have none."""
        members = self._started_members()
        plain = [one.id for one in members if not one.fields["group"] and "pack" not in one.fields]
        is_asked = set(plain).__contains__
        with closing(read_ahead(self._cluster, route, options, plain)) as answers:
            for member in members:
                yield member, next(answers) if is_asked(member.id) else {}
            # Reading to the end keeps the connection.
            next(answers, None)

    def _started_members(self) -> list[Task]:
        # A pack that has not started may have kept items.
        keys = ("group", "attempt", "pack")
        return [task for task in self.members() if any(map(task.fields.get, keys))]

    def _text(self, stream: Stream, losses: list[Json]) -> str:
        if self.fields["group"]:
            members = self._members_with("/results/logs", {"stream": stream})
            return "".join(one._member_text(stream, answer, losses) for one, answer in members)
        cursor = Cursor(losses=losses)
        return "".join(text_of(read_log(self._cluster, self.id, stream, False, cursor)))

    def _member_text(self, stream: Stream, answer: Json, losses: list[Json]) -> str:
        if "events" in answer:
            return "".join(text_of(pieces_of(answer["events"], losses)))
        if "pack" not in self.fields:
            return self._text(stream, losses)
        items = items_of(self._client, self.id)
        logs = (one.pieces(self._cluster, stream, Cursor(losses=losses)) for one in items)
        return "".join(text for pieces in logs for text in text_of(pieces))
