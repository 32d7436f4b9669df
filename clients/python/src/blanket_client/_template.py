"""The part that all submissions of one executor share: options, files and the runner."""

import importlib
import importlib.resources
import importlib.util
import io
import marshal
import os
import shlex
import sys
import threading
import time
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, partial
from pathlib import Path
from types import ModuleType

import cloudpickle

from . import _runner
from ._blobs import Blob, blob_of, send_missing
from ._client import Client, Submission
from ._data_put import route_of
from ._declared import declared_paths
from ._errors import BlanketError, Json
from ._ignore import parse_rules
from ._options import with_caller
from ._runner import CALLS_DIRECTORY, SPAWNED_MODULE
from ._unpickle import VERSION
from ._uploads import Files, LocalPath, Upload, sources_of, uploads_of, warnings_of
from ._versions import NOTHING_SENT, sent_of
from ._windows import with_slashes

type Requirements = Sequence[str] | LocalPath

HOME = '"$BLANKET_APP_TASK_RESULTS_DIRECTORY"'
RUNNER_FILE = "blanket.runner.zip"
REQUIREMENTS_FILE = f"{CALLS_DIRECTORY}/requirements.txt"
# uv's installer puts it into ~/.local/bin, which a task with its own PATH may lack.
FIND_UV = (
    'uv=$(PATH=$PATH:~/.local/bin command -v uv) || { echo "requirements= needs uv. Install it on '
    '$BLANKET_NODE (pipx install uv), or choose other nodes with tags=." >&2; exit 127; }; '
)
# A second change within one tick of the file system's clock leaves a file's times as they are.
TICK_NS = 20_000_000


class Template:
    def __init__(
        self,
        client: Client,
        fields: Json,
        python: LocalPath | None,
        requirements: Requirements | None,
        modules: Iterable[str | ModuleType],
        files: Files,
        gitignore: bool | None,
    ) -> None:
        self._client, self._fields = client, fields
        self._data = fields.get("data")
        sources = sources_of(files)
        self._dated = [(os.path.abspath(local), path) for local, path in sources]
        self._gitignore = gitignore
        # An absolute path hides that the user wrote "." or "..".
        dots = [local for local, _ in sources if not local.strip("./\\")]
        self._current = os.path.abspath(dots[0] if dots else ".")
        self._undated = list(dict.fromkeys(_module_sources(modules)))
        if isinstance(requirements, str | os.PathLike):
            self._undated.append((os.path.abspath(requirements), REQUIREMENTS_FILE))
        if fields.get("here") and requirements is None and "image" not in fields:
            python = python or sys.executable
        self._command = _command(python, requirements)
        self._lock = threading.Lock()
        self.sent = NOTHING_SENT
        self._upload()

    def submission(self) -> Submission:
        shared = Submission(with_caller(self._fields), self._uploads)
        if self._fields.get("here"):
            installed = (sys.prefix + os.sep, sys.base_prefix + os.sep)
            own = [
                path for path in map(os.path.abspath, sys.path) if not path.startswith(installed)
            ]
            shared = shared.adding(CALLER_SYS_PATH=":".join(own))
        return shared.adding(DEFAULT_COMMAND=self._command)

    def pin_data(self) -> None:
        """Gives later submissions the versions of the data sets that are the newest now."""
        if self._data:
            self._fields = self._fields | {"data": list(map(self._pinned, self._data))}

    def _pinned(self, use: str) -> str:
        reference, colon, path = use.partition(":")
        if not reference or "@" in reference:
            return use
        newest = self._client.request("GET", route_of(reference))["versions"][0]
        return f"{reference}@{newest['version']}{colon}{path}"

    def refresh(self) -> None:
        """Sends the files and modules again if any has changed."""
        with self._lock:
            changed = list(self._changed_paths())
            if not changed and not self._has_fresh_file():
                return
            try:
                self._upload()
            except (FileNotFoundError, BlanketError) as error:
                if not _is_harmless(error, changed):
                    raise
                self._client._warn_once(f"calls get the files as they were last sent: {error}")

    def _upload(self) -> None:
        read_at = time.time_ns()
        rules = parse_rules("__pycache__/")
        declared = partial(declared_paths, self._client.request, self._fields)
        files = uploads_of(
            self._dated, rules, self._undated, self._gitignore, self._current, declared
        )
        for warning in warnings_of(files):
            self._client._warn_once(warning)
        uploads = [*files, Upload(RUNNER_FILE, _runner_zip())]
        blobs = Submission({}, uploads).blobs()
        # At once, because the files may change again before the call is submitted.
        self._client._cluster.through(lambda node: send_missing(node, blobs))
        self._uploads, self._read_at = uploads, read_at
        self.sent = sent_of(files, read_at // 1_000_000, self.sent)

    def _changed_paths(self) -> Iterator[str]:
        """A new file shows as a change of its directory."""
        for upload in self._uploads:
            for entry in upload.entries:
                path = os.path.join(upload.local, entry.path) if entry.path else upload.local
                try:
                    now = os.stat(path, follow_symlinks=not entry.target)
                except FileNotFoundError, NotADirectoryError:
                    yield path
                    continue
                if _stamp(now) != _stamp(entry.seen):
                    yield path

    def _has_fresh_file(self) -> bool:
        """A file that was read just after a write can change again, and keep its times."""
        entries = (entry for upload in self._uploads for entry in upload.entries)
        return any(abs(self._read_at - entry.seen.st_ctime_ns) < TICK_NS for entry in entries)


def _is_harmless(error: FileNotFoundError | BlanketError, changed: list[str]) -> bool:
    """A deleted input, or a log that grows all the time, is harmless if it hides no edit."""
    edited = {os.path.normpath(path) for path in changed if os.path.exists(path)}
    if isinstance(error, FileNotFoundError):
        return not edited
    refused = os.path.normpath(error.details.get("path", ""))
    others = edited if refused.endswith(".py") else edited - {refused}
    return error.code == "UPLOAD_INVALID" and not others


def _stamp(seen: os.stat_result) -> tuple[int, ...]:
    return seen.st_ino, seen.st_size, seen.st_mtime_ns, seen.st_ctime_ns


def _command(python: LocalPath | None, requirements: Requirements | None) -> str:
    program = _shell_path(with_slashes(python)) if python else ""
    runner = f"{HOME}/{RUNNER_FILE} {VERSION}"
    if requirements is None:
        program = program or f'"$(command -v python{VERSION} || echo python3)"'
        return f"exec {program} {runner}"
    if isinstance(requirements, str | os.PathLike):
        wanted = f"--with-requirements {HOME}/{REQUIREMENTS_FILE}"
    else:
        wanted = shlex.join(f"--with={one}" for one in requirements)
    options = f"--quiet --no-project --python {program or VERSION} {wanted}"
    return f'{FIND_UV}exec "$uv" run {options} python {runner}'


def _shell_path(path: str) -> str:
    return f"~/{shlex.quote(path[2:])}" if path.startswith("~/") else shlex.quote(path)


def _module_sources(modules: Iterable[str | ModuleType]) -> Iterable[tuple[str, str]]:
    for given in [modules] if isinstance(modules, str | ModuleType) else modules:
        name = (given if isinstance(given, str) else given.__name__).partition(".")[0]
        module = importlib.import_module(name)
        if hasattr(module, "__path__"):
            yield from ((directory, name) for directory in module.__path__)
        elif file := getattr(module, "__file__", None):
            yield file, name + Path(file).suffix
        else:
            raise ValueError(f"cannot send the module {name}, because it has no file")


@cache
def _runner_zip() -> Blob:
    # Inside a call, cloudpickle comes from such a zip file.
    library = importlib.resources.files(cloudpickle).iterdir()
    paths = {f"cloudpickle/{path.name}": path for path in library if path.name.endswith(".py")}
    paths["__main__.py"] = paths[f"{SPAWNED_MODULE}.py"] = Path(_runner.__file__)
    # Bytecode saves each task the compilation. Another version of Python uses the source instead.
    unchecked = importlib.util.MAGIC_NUMBER + b"\1" + bytes(11)
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for name, path in sorted(paths.items()):
            source = path.read_bytes()
            code = marshal.dumps(compile(source, f"{RUNNER_FILE}/{name}", "exec", optimize=2))
            archive.writestr(zipfile.ZipInfo(name), source, zipfile.ZIP_DEFLATED)
            archive.writestr(zipfile.ZipInfo(f"{name}c"), unchecked + code, zipfile.ZIP_DEFLATED)
    return blob_of(lambda: [content.getvalue()])
