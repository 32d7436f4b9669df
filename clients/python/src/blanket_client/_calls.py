"""Turns calls into submissions for the runner, and its results back into values."""

import base64
import importlib
import importlib.util
import io
import marshal
import os
import pickle
import shlex
import sys
import zipfile
from collections import ChainMap
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

import cloudpickle

from . import _runner
from ._blobs import Blob, blob_of, spool
from ._client import Submission
from ._errors import BlanketError, Json, RemoteTraceback, TaskFailed
from ._ignore import parse_rules
from ._runner import BUFFER_FILE, INLINE_BYTES_MAX, RESULT_FILE, RESULT_NAME
from ._task import Task
from ._uploads import Files, LocalPath, Upload, sources_of, uploads_of

Requirements = Sequence[str] | LocalPath

VERSION = f"{sys.version_info.major}.{sys.version_info.minor}"
HOME = '"$BLANKET_APP_TASK_RESULTS_DIRECTORY"'
RUNNER_FILE = "blanket.runner.zip"
REQUIREMENTS_FILE = "blanket.calls/requirements.txt"
# Large arrays are uploads of their own, so that calls which share one send it once.
BUFFER_BYTES_MIN = 1 << 18
BUFFERS_MAX = 24
# The cluster's limit for an array whose members each get a file.
CHUNK_FILES_MAX = 10_000


def template(
    fields: Json,
    python: LocalPath | None,
    requirements: Requirements | None,
    modules: Iterable[str | ModuleType],
    files: Files,
) -> Submission:
    """The part that all submissions of one executor share."""
    undated = list(dict.fromkeys(_module_sources(modules)))
    program = _shell_path(os.fspath(python)) if python else ""
    if requirements is not None:
        if isinstance(requirements, str | os.PathLike):
            undated.append((os.fspath(requirements), REQUIREMENTS_FILE))
            wanted = f"--with-requirements {HOME}/{REQUIREMENTS_FILE}"
        else:
            wanted = shlex.join(f"--with={one}" for one in requirements)
        program = f"uv run --quiet --no-project --python {program or VERSION} {wanted} python"
    program = program or f'"$(command -v python{VERSION} || echo python3)"'
    command = f'exec {program} {HOME}/{RUNNER_FILE} {VERSION} "$PICKLED_CALL" "${{BLANKET_ITEM-}}"'
    uploads = uploads_of(sources_of(files), parse_rules("__pycache__/"), undated)
    shared = Submission(fields, uploads)
    return shared.adding(Upload(RUNNER_FILE, _runner_zip()), DEFAULT_COMMAND=command)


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
    library = sorted(Path(cloudpickle.__file__).parent.glob("*.py"))
    paths = {"__main__.py": Path(_runner.__file__)} | {f"cloudpickle/{p.name}": p for p in library}
    # Bytecode saves each task the compilation. Another version of Python uses the source instead.
    unchecked = importlib.util.MAGIC_NUMBER + b"\1" + bytes(11)
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for name, path in paths.items():
            source = path.read_bytes()
            code = marshal.dumps(compile(source, f"{RUNNER_FILE}/{name}", "exec", optimize=2))
            archive.writestr(zipfile.ZipInfo(name), source, zipfile.ZIP_DEFLATED)
            archive.writestr(zipfile.ZipInfo(f"{name}c"), unchecked + code, zipfile.ZIP_DEFLATED)
    return blob_of(lambda: [content.getvalue()])


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    # cloudpickle drops the file names of code, but a traceback needs them.
    dispatch_table = ChainMap(
        {CodeType: lambda code: (marshal.loads, (marshal.dumps(code),))},
        cloudpickle.Pickler.dispatch_table,
    )


def _dumps(value: Any, on_buffer: Callable[[pickle.PickleBuffer], bool] | None = None) -> bytes:
    content = io.BytesIO()
    _Pickler(content, 5, on_buffer).dump(value)
    return content.getvalue()


def with_function(shared: Submission, function: Callable[..., Any]) -> Submission:
    uploads: list[Upload] = []

    def stays_inside(buffer: pickle.PickleBuffer) -> bool:
        if buffer.raw().nbytes < BUFFER_BYTES_MIN or len(uploads) == BUFFERS_MAX:
            return True
        uploads.append(Upload(BUFFER_FILE.format(len(uploads)), spool(buffer.raw())))
        return False

    content = _dumps(function, stays_inside)
    if len(content) <= INLINE_BYTES_MAX:
        reference = base64.b64encode(content).decode()
    else:
        reference = "blanket.calls/function.pickle"
        uploads.append(Upload(reference, spool(content)))
    inner = getattr(function, "func", function)
    name = f"{str(getattr(inner, '__name__', type(inner).__name__))[:30]}()"
    named = replace(shared, fields={"name": name} | shared.fields)
    return named.adding(*uploads, PICKLED_CALL=reference)


def pickle_chunk(chunk: list[tuple[Any, ...]]) -> bytes | Blob:
    content = _dumps(chunk)
    return content if len(content) <= INLINE_BYTES_MAX else spool(content)


def with_chunks(call: Submission, chunks: Sequence[bytes | Blob], limit: int | None) -> Submission:
    """An array with one member for each chunk."""
    source, blobs = "each", []
    lines = [base64.b64encode(chunk).decode() for chunk in chunks if isinstance(chunk, bytes)]
    if len(lines) < len(chunks):
        if len(chunks) > CHUNK_FILES_MAX:
            raise ValueError(
                f"map has {len(chunks)} chunks, but only {CHUNK_FILES_MAX} may be large; "
                "raise chunksize"
            )
        source, blobs = "uploads", [spool(c) if isinstance(c, bytes) else c for c in chunks]
        lines = [f"{blob.sha256}  chunk-{at}.pickle" for at, blob in enumerate(blobs, 1)]
    items = Upload("blanket.calls/items", spool("".join(f"{line}\n" for line in lines).encode()))
    array = {source: items.path} | ({"maxParallel": limit} if limit else {})
    return Submission(call.fields | {"array": array}, [*call.uploads, items], blobs)


def fetch_result(task: Task) -> bytes | None:
    """What the runner of an ended task reported, if it got that far."""
    if task.state != "SUCCESS" and (task.state, task.fields["exitCode"]) != ("ERROR", 1):
        return None
    if inline := (task.fields["result"] or {}).get(RESULT_NAME):
        return base64.b64decode(inline)
    try:
        return task.read(RESULT_FILE)
    except BlanketError as error:
        if error.code != "FILE_UNKNOWN":
            raise
        return None


def value_of(task: Task, result: bytes | None) -> Any:
    """Returns what the call returned, or raises what it raised."""
    if result is None:
        if task.state != "SUCCESS":
            raise task.failure()
        message = f"task {task.id} has no result: its process exited early, or its files are gone"
        raise TaskFailed(message, task.fields)
    trace, value = pickle.loads(result)
    if trace is None:
        return value
    where = f"task {task.id} on {task.fields['node']}"
    try:
        error = pickle.loads(value)
        if isinstance(error, tuple):
            kind, args, attributes = error
            error = kind.__new__(kind)
            error.args = args
            vars(error).update(attributes)
    except Exception:
        message = f"{where} raised an exception that cannot be rebuilt here:\n{trace}"
        raise TaskFailed(message, task.fields) from None
    raise error from RemoteTraceback(f"{where}\n{trace.rstrip()}")
