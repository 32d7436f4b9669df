"""The options of a task, as keyword arguments."""

import difflib
import numbers
import os
import re
import sys
import threading
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any, Literal, TypedDict

from ._errors import BlanketError, Json
from ._plain import camel, camel_case
from ._task import Task
from ._uploads import LocalPath
from ._windows import with_slashes

type Duration = float | str | timedelta
type Time = float | str | datetime
type Dependencies = Task | str | Sequence[Task | str]
type OnLost = Literal["skip", "hold", "rerun"]

LIMITS = "cpu fsize core data stack rss memlock as sigpending msgqueue nice rtprio nofile nproc"
_umask_lock = threading.Lock()


class CallOptions(TypedDict, total=False):
    """The options of an `Executor`'s tasks. See docs/rest.md#submit-a-task."""

    name: str | None
    labels: Mapping[str, str] | None
    env: Mapping[str, Any] | None
    environment: Mapping[str, Any] | None
    secrets: Sequence[str] | Mapping[str, str] | None
    sealed_environment: Mapping[str, str] | None
    here: bool | None
    cwd: LocalPath | None
    cpus: float | str | None
    memory: float | str | None
    gpus: float | str | None
    gpu_memory: float | str | None
    gpu_model: str | Sequence[str] | set[str] | None
    preemptible: bool | None
    pids: int | None
    resources: Mapping[str, float | str] | None
    oom_policy: Literal["kill", "continue"] | None
    tags: str | Sequence[str] | set[str] | None
    pool: str | None
    priority: int | None
    timeout: Duration | None
    kill_grace: Duration | None
    checkpoint_paths: LocalPath | Sequence[LocalPath] | None
    data: str | Sequence[str] | None
    retries: int | None
    not_before: Time | None
    expires: Time | None
    after: Dependencies | None
    after_any: Dependencies | None
    after_failure: Dependencies | None
    outputs: Sequence[LocalPath] | None
    notify: Mapping[str, Any] | None
    driver: str | None
    driver_options: Mapping[str, Any] | None
    image: str | None
    stdin: LocalPath | None
    tty: bool | None
    ports: Sequence[str] | None


class TaskOptions(CallOptions, total=False):
    """The options of `Client.run` and `Client.submit`."""

    key: str | None
    on_lost: OnLost | None
    array: Mapping[str, Any] | None
    gang: int | None
    interactive: bool | None
    job_script: str | None
    uploads: Sequence[Mapping[str, Any]] | None


KNOWN_FIELDS = {"type", *map(camel, TaskOptions.__annotations__)}


def with_caller(fields: Json) -> Json:
    """Replaces `here` with the current directory and environment, unless a client will attach."""
    if fields.get("here") is not True or fields.get("interactive"):
        return fields
    if os.name == "nt":
        raise BlanketError(
            "here= needs a directory that the node has too, so it does not work on Windows; "
            "send your files with files=.",
            "FIELD_INVALID",
            {"field": "here"},
        )
    own = {name: text for name, text in os.environ.items() if not name.startswith("BLANKET_")}
    if names := [name for name, text in own.items() if re.search("[\udc80-\udcff]", text)]:
        message = f"here= cannot send a variable that is not UTF-8; unset {', '.join(names)}."
        raise BlanketError(message, "ENVIRONMENT_INVALID", {"names": names})
    own["BLANKET_CALLER"] = _own_settings()
    others = {name: value for name, value in fields.items() if name != "here"}
    cwd = os.path.abspath(fields.get("cwd", "."))
    # A directory that the caller names may be any node's own copy.
    own["BLANKET_CWD_ID"] = "any" if "cwd" in fields else _directory_id(cwd)
    return others | {"cwd": cwd, "sealedEnvironment": own}


def _directory_id(path: str) -> str:
    """Tells a directory from another with the same path: docs/protocol.md#local-directories."""
    try:
        with open("/proc/stat", encoding="ascii") as kernel:
            boot = re.search(r"^btime (\d+)$", kernel.read(), re.MULTILINE)
    except OSError:
        boot = None
    found = os.stat(path)
    return f"{boot[1] if boot else 0}:{found.st_dev}:{found.st_ino}"


def _own_settings() -> str:
    """The umask and the soft limits. Those of a system other than Linux would not suit a node."""
    words = [f"uid={os.geteuid()}", f"umask={_own_umask():o}"]
    if sys.platform == "linux":
        import resource

        for name in LIMITS.split():
            soft, _ = resource.getrlimit(getattr(resource, f"RLIMIT_{name.upper()}"))
            words.append(f"{name}={'unlimited' if soft < 0 else soft}")
    return " ".join(words)


def _own_umask() -> int:
    # os.umask() cannot read it without changing it for all threads.
    with suppress(OSError), open("/proc/self/status", "rb") as status:
        if found := re.search(rb"\nUmask:\s*(\d+)", status.read()):
            return int(found[1], 8)
    with _umask_lock:
        umask = os.umask(0o077)
        os.umask(umask)
    return umask


def word_of(value: Any) -> str:
    if isinstance(value, numbers.Number):
        return str(value)
    return (
        with_slashes(os.fsdecode(value)) if isinstance(value, os.PathLike) else os.fsdecode(value)
    )


def _secret_value(name: str) -> str:
    """Reads a variable of this process. No error quotes what could be a value."""
    if value := os.environ.get(name):
        return value
    if re.fullmatch(r"[A-Z_][A-Z\d_]*", name) and name not in os.environ.values():
        problem = (
            f"{name} is {'not set' if value is None else 'empty'}; set it in os.environ first."
        )
    else:
        problem = "no variable in os.environ has that name and a value; pass only names."
    raise BlanketError(f"secrets=: {problem}", "FIELD_INVALID", {"field": "secrets"})


def fields_of(options: Mapping[str, Any]) -> Json:
    """Turns keyword arguments into the fields of a submission. The node checks their values."""
    fields = camel_case(options)
    for name in options:
        if camel(name) in fields and camel(name) not in KNOWN_FIELDS:
            close = difflib.get_close_matches(name, TaskOptions.__annotations__, 1, 0.5)
            advice = f"did you mean {close[0]}=?" if close else "see blanket_client.TaskOptions."
            raise BlanketError(
                f"unknown option {name}=; {advice}", "FIELD_INVALID", {"field": camel(name)}
            )
    if "env" in fields:
        fields["environment"] = fields.get("environment", {}) | fields.pop("env")
    for name in ("cpus", "memory", "gpus", "pids"):
        if name in fields:
            fields.setdefault("resources", {})[name] = fields.pop(name)
    for name in ("checkpointPaths", "data"):
        if isinstance(fields.get(name), str):
            fields[name] = [fields[name]]
    if isinstance(secrets := fields.get("secrets"), str | list):
        names = [secrets] if isinstance(secrets, str) else secrets
        fields["secrets"] = {name: _secret_value(name) for name in map(str, names)}
    if isinstance(fields.get("array"), dict):
        fields["array"] = camel_case(fields["array"])
    return fields
