"""Submitting and finding tasks, and keeping data sets."""

import os
import shlex
import time
import uuid
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Unpack

from ._blobs import Blob, send_missing, timeout_for
from ._connection import Node
from ._data_get import save_version
from ._data_put import Source, put_files, put_results, route_of
from ._declared import Declared, declared_paths
from ._errors import BlanketError, Json, log, refusal
from ._http import NODE_FAILURES, PATIENCE_SECONDS, Cluster, ask
from ._job_script import with_job_script
from ._options import TaskOptions, fields_of, with_caller, word_of
from ._session import Session
from ._settings import resolve
from ._task import Task
from ._type_file import explain_bare_name, is_path, read_keys, read_type_file
from ._uploads import UPLOADS_MAX, Files, LocalPath, Upload, sources_of, uploads_of, warnings_of
from ._versions import NOTHING_SENT, sent_of
from ._windows import with_slashes


@dataclass(frozen=True)
class Submission:
    fields: Json
    uploads: Sequence[Upload] = ()
    # The files of an array's members.
    item_blobs: Sequence[Blob] = ()

    def to_json(self, keeps_git: bool = True) -> Json:
        uploads = [upload.to_json(keeps_git) for upload in self.uploads]
        return self.fields | ({"uploads": uploads} if uploads else {})

    def blobs(self) -> list[Blob]:
        return [*(upload.blob for upload in self.uploads), *self.time_lists(), *self.item_blobs]

    def time_lists(self) -> list[Blob]:
        return [upload.times for upload in self.uploads if upload.times]

    def keyed(self, key: str) -> Submission:
        """With a key, a submission is safe to repeat."""
        return replace(self, fields={"key": f"auto-{key}"} | self.fields)

    def adding(self, *uploads: Upload, **variables: str) -> Submission:
        fields = self.fields | {"environment": self.fields.get("environment", {}) | variables}
        return replace(self, fields=fields, uploads=[*self.uploads, *uploads])


class Client(Session):
    """A cluster, found as the `blanket` command finds it. Threads can share one client.

    patience: for how many seconds a request is repeated if no node answers. It can be `math.inf`.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        ca: LocalPath | None = None,
        context: str | None = None,
        patience: float = PATIENCE_SECONDS,
    ) -> None:
        if not isinstance(patience, int | float) or not patience >= 0:
            raise ValueError(f"patience must be a number of seconds, or math.inf, not {patience!r}")
        text = url if url is None or isinstance(url, str) else ",".join(url)
        settings = resolve(text, token, os.fspath(ca) if ca else None, context)
        super().__init__(Cluster(settings, patience))
        self._last_sent = NOTHING_SENT

    @property
    def urls(self) -> list[str]:
        return [node.url for node in self._cluster.nodes]

    def run(
        self,
        command: str | Sequence[LocalPath | float],
        *,
        files: Files = (),
        gitignore: bool | None = None,
        **options: Unpack[TaskOptions],
    ) -> Task:
        """Submits a bash command line, or a program and its arguments. Options are as for `submit`.

        In an array, `{}` is the item and `{NAME}` a column, as for `blanket run`.
        """
        words = [command] if isinstance(command, str) else [word_of(word) for word in command]
        line = command if isinstance(command, str) else shlex.join(words)
        if not line.strip():
            raise ValueError("the command is empty")
        if options.get("array") and "{" in line:
            # The node fills in the placeholders. To it, a list of one word is a command line.
            given: Json = {"command": line if len(words) == 1 else words}
        else:
            given = {}
            options["env"] = {**(options.get("env") or {}), "DEFAULT_COMMAND": line}
        return self._submit_type("bash_task", options, files, gitignore, given, line)

    def submit(
        self,
        type: LocalPath,
        *,
        files: Files = (),
        gitignore: bool | None = None,
        **options: Unpack[TaskOptions],
    ) -> Task:
        """Submits a task of this type, or from a file: a `Path`, or a text such as "./flow.toml".

        The options are `env`, `cpus`, `memory`, `gpus`, `pids`, and every field of `POST /task/`
        in snake case, such as `name`, `tags`, `timeout`, `retries`, `on_lost` and `after`.
        `here=True` runs the task in your directory and with your environment.
        `secrets=["HF_TOKEN"]` passes that variable encrypted, and masks it in the task's logs.
        `gitignore=False` also sends the files that Git ignores.
        """
        return self._submit_type(type, options, files, gitignore)

    def _submit_type(
        self,
        type: LocalPath,
        options: TaskOptions,
        files: Files,
        gitignore: bool | None,
        given: Json | None = None,
        line: str | None = None,
    ) -> Task:
        """`given` are fields besides the options, and `line` is the command of `run`."""
        name, own = read_type_file(type) if is_path(type) else (str(type), [])
        fields = with_caller(fields_of({"type": name, **options})) | (given or {})
        started_at = time.time_ns() // 1_000_000

        def find_declared() -> Declared:
            return declared_paths(self.request, fields, read_keys(type) if own else None)

        command = line or str((fields.get("environment") or {}).get("DEFAULT_COMMAND", ""))
        sources = sources_of(files)
        fields = with_job_script(fields, command, sources)
        uploads = uploads_of(
            sources, gitignore=gitignore, find_declared=find_declared, command=command
        )
        for warning in warnings_of(uploads):
            self._warn_once(warning)
        sent = self._last_sent = sent_of(uploads, started_at, self._last_sent)
        [result] = self._submit([Submission(fields, [*own, *uploads])])
        if isinstance(result, BlanketError):
            raise result if own else explain_bare_name(result, name)
        task = Task(self, result)
        task._sent = sent
        return task

    def task(self, reference: str) -> Task:
        """Finds a task by its id, a prefix of that, its name or its key.

        Of several tasks with that name, it returns the newest. That object can cancel or retry the
        task only if it is the only unfinished one.
        """
        if not reference:
            raise ValueError("the task's id or name is empty")
        try:
            return Task(self, self._find(reference))
        except BlanketError as error:
            if error.code != "ID_AMBIGUOUS" or "newest" not in error.details:
                raise
            task = Task(self, self._find(error.details["newest"]))
            if error.details.get("unfinished") != task.id:
                task._ambiguity = error
            self._warn_once(
                f"several tasks have the name {reference!r}; using the newest, {task.id[:8]}"
            )
            return task

    def tasks(self, *, ids: Sequence[str] | None = None, **filters: Any) -> Iterator[Task]:
        """All tasks that match these filters of `GET /task/`, or the first `limit` of them."""
        for fields in self._list(ids, **filters):
            yield Task(self, fields)

    def put_data(
        self,
        name: str,
        path: LocalPath | None = None,
        *,
        from_task: Task | str | None = None,
        shared: bool = False,
        force: bool = False,
    ) -> Json:
        """Stores a file or a directory as the next version, and returns that version's fields.

        With `from_task`, `path` is in the results of that task, and by default is all of them.
        `force=True` accepts a task that did not succeed.
        """
        route = route_of(name)
        if from_task is not None:
            # A name could come to mean a newer task while the files are copied.
            id = from_task.id if isinstance(from_task, Task) else self.task(from_task).id
            body = {"task": id, "path": with_slashes(path or ""), "shared": shared, "force": force}
            done = put_results(self._cluster, route, body)
        elif path is None:
            raise ValueError("put_data needs a path, or from_task=")
        else:
            source = Source(os.fspath(path))
            if source.left_out:
                names = ", ".join(sorted(source.left_out)[:5])
                log.warning("not sending %s, because such files often hold keys", names)
            done = put_files(self._cluster, route, source.entries, shared)
        for warning in done["warnings"]:
            log.warning("%s", warning)
        version: Json = done["version"]
        return version | {"created": done["created"]}

    def get_data(
        self, reference: str, directory: LocalPath | None = None, *, force: bool = False
    ) -> Path:
        """Saves a version in the directory, which by default has the data set's name.

        Equal files stay as they are. `force=True` replaces those that differ.
        """
        version = self.request("GET", route_of(reference))["versions"][0]
        place = Path(version["name"] if directory is None else directory)
        save_version(self._cluster, version, place, force)
        return place

    def data_sets(self) -> list[Json]:
        """The data sets that you may read, each with its newest version."""
        found: list[Json] = self.request("GET", "/data/")
        return found

    def remove_data(self, reference: str) -> list[int]:
        """Removes one version, or all versions of a name. Returns their numbers."""
        removed: list[int] = self.request("DELETE", route_of(reference))["removed"]
        return removed

    def _submit(self, submissions: Sequence[Submission]) -> list[Json | BlanketError]:
        return self._post([self._fitted(one) for one in submissions])

    def _fitted(self, submission: Submission) -> Submission:
        """Warns, and leaves out the modification times if a task cannot have that many uploads."""
        if len(submission.uploads) + len(submission.time_lists()) <= UPLOADS_MAX:
            return submission
        if any(upload.is_dated for upload in submission.uploads):
            self._warn_once(
                "the files' modification times are not kept, because they need more than "
                f"a task's {UPLOADS_MAX} uploads; pass fewer paths in files=."
            )
        return replace(submission, uploads=[upload.undated() for upload in submission.uploads])

    def _post(self, submissions: Sequence[Submission]) -> list[Json | BlanketError]:
        if len(self._cluster.nodes) > 1 or self._cluster.patience > PATIENCE_SECONDS:
            submissions = [one.keyed(str(uuid.uuid4())) for one in submissions]
        is_keyed = all("key" in one.fields for one in submissions)
        blobs = [blob for submission in submissions for blob in submission.blobs()]
        keeps_git = False

        def upload(node: Node) -> Node:
            nonlocal keeps_git
            keeps_git = send_missing(node, blobs)
            return node

        holder = self._cluster.through(upload) if blobs else None
        was_sent = False

        def post(node: Node) -> list[Json]:
            nonlocal was_sent
            if node is not holder:
                upload(node)
            was_sent = True
            bodies = [submission.to_json(keeps_git) for submission in submissions]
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
            if is_keyed and was_sent and error.code in NODE_FAILURES:
                key = submissions[0].fields["key"]
                error.args = (f"{error}; a node may have accepted the task {key}.",)
            return [error] * len(submissions)
        for result in results:
            for warning in result.get("task", {}).get("warnings", ()):
                self._warn_once(warning, f"task {result['task']['id'][:8]}: ")
        return [result.get("task") or refusal(result) for result in results]
