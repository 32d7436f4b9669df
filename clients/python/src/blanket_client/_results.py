"""Turns what the runner reported back into values. See docs/protocol.md#python-calls."""

from __future__ import annotations

import base64
import re
import time
from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, Any

from ._errors import BlanketError, RemoteTraceback, TaskFailed
from ._http import PATIENCE_SECONDS, PAUSE_SECONDS
from ._runner import RESULT_FILE, RESULT_NAME, THREADS_NAME
from ._unpickle import VERSION, Unpickler

if TYPE_CHECKING:
    from ._task import Task

Trust = bool | str | Collection[str]


def fetch_result(task: Task) -> bytes | None:
    """What the runner of an ended task reported, if it got that far."""
    if task.state != "SUCCESS" and (task.state, task.fields["exitCode"]) != ("ERROR", 1):
        return None
    reported = task.fields["result"] or {}
    if THREADS_NAME in reported:
        warning = "the call left threads running, which were stopped; join them before it returns."
        task._client._warn_once(warning, f"task {task.id[:8]}: ")
    if inline := reported.get(RESULT_NAME):
        return base64.b64decode(inline)
    try:
        return task.read(RESULT_FILE)
    except BlanketError as error:
        if error.code != "FILE_UNKNOWN":
            raise
        return None


def value_of(task: Task, result: bytes | None, return_exceptions: bool = False) -> Any:
    """Returns what the call returned, or raises what it raised. A chunk's value is a list."""
    if result is None:
        if task.state != "SUCCESS":
            raise task.failure()
        message = f"task {task.id} has no result: its process exited early, or its files are gone"
        raise TaskFailed(message, task.fields)
    failures, value = _load(task, result)
    if isinstance(failures, str):
        raise _exception_of(task, failures, value)
    for offset, failure in (failures or {}).items():
        value[offset] = _exception_of(task, *failure)
        if not return_exceptions:
            raise value[offset]
    return value


def _load(task: Task, content: bytes) -> Any:
    found = re.search(r"\.zip (3\.\d+)", task.fields["defaultEnv"]["DEFAULT_COMMAND"])
    return Unpickler(content, found[1] if found else VERSION).load()


def _exception_of(task: Task, trace: str, pickled: bytes) -> Any:
    where = f"task {task.id} on {task.fields['node']}"
    try:
        error = _load(task, pickled)
        if isinstance(error, tuple):
            kind, args, attributes = error
            error = kind.__new__(kind, *args)
            vars(error).update(attributes)
            object.__setattr__(error, "args", args)
        # The class may be a frozen dataclass.
        object.__setattr__(error, "__cause__", RemoteTraceback(f"{where}\n{trace.rstrip()}"))
    except Exception:
        message = f"{where} raised an exception that cannot be rebuilt here:\n{trace}"
        return TaskFailed(message, task.fields)
    return error


def check_kind(task: Task, is_map: bool) -> None:
    if "PICKLED_CALL" not in task.fields["defaultEnv"]:
        raise TypeError(f"task {task.id} is not a Python call; use wait(), logs() or read()")
    if is_map != bool(task.fields["group"]):
        advice = "a single call; use result()" if is_map else "a map; use results()"
        raise TypeError(f"task {task.id} is {advice}")


def result_of(task: Task, trust: Trust) -> Any:
    group = [task._client.task(task.fields["parent"])] if task.fields["parent"] else []
    check_trust([task, *group], trust)
    value = value_of(task, fetch_result(task))
    return value[0] if _shape_of(task)[1] == 1 else value


def results_of(group: Task, trust: Trust, return_exceptions: bool) -> Iterator[Any]:
    members = _ended_members(group)
    # Read again, because a retry may have replaced members meanwhile.
    check_trust([group._client.task(group.id), *members.values()], trust)
    count, chunksize = _shape_of(group)
    unlaunched = group.failure()
    for at in range(group.fields["group"]["total"]):
        member = members.get(at + 1)
        result = fetch_result(member) if member else None
        try:
            if member is None:
                raise unlaunched.with_traceback(None)
            values = value_of(member, result, return_exceptions)
        except (Exception, SystemExit) as error:
            if not (return_exceptions and chunksize):
                raise
            values = [error] * min(chunksize, count - at * chunksize)
        yield from values


def _shape_of(task: Task) -> tuple[int, int]:
    """A map's number of items and its chunk size. Zeros for a call, or a map stored without them."""
    count, chunksize, *_ = task.fields["defaultEnv"].get("PICKLED_MAP", "0 0").split()
    return int(count), int(chunksize)


def _ended_members(group: Task) -> dict[int, Task]:
    """A node may hear of a group's end before it hears of the last members."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        members = group.members()
        succeeded = sum(member.state == "SUCCESS" for member in members)
        is_whole = succeeded >= group.fields["group"]["succeeded"] and all(m.ended for m in members)
        if is_whole or time.monotonic() > deadline:
            return {member.fields["index"]: member for member in members if member.ended}
        time.sleep(PAUSE_SECONDS)


def check_trust(tasks: list[Task], trust: Trust) -> None:
    if trust is True:
        return
    caller = tasks[0]._client.request("GET", "/whoami")["owner"]
    trusted = {caller, *([trust] if isinstance(trust, str) else trust or ())}
    authors = {name for task in tasks for name in _authors_of(task)}
    if others := sorted(authors - trusted):
        raise BlanketError(
            f"you are {caller}, but {', '.join(others)} submitted, edited or retried task "
            f"{tasks[0].id}. Loading its result can run their code on this machine; "
            f"to allow that, pass trust={sorted(authors - {caller})}.",
            "RESULT_UNTRUSTED",
            {"owners": others},
        )


def _authors_of(task: Task) -> Iterator[str]:
    yield task.fields["owner"]
    yield from task.fields.get("editors", ())
    # A stored task may lack `editors`. Its actions are only the last of each kind, and a retry is
    # recorded only in its original.
    is_original = False
    while True:
        for one in task.fields["actions"]:
            # The retry of a single call is another task, and does not change this one.
            is_retry = one["action"] == "retried" and (is_original or task.fields["group"])
            if is_retry or one["action"] == "edited":
                yield one["by"]
        if task.fields["parent"] or not task.fields["retryOf"]:
            return
        originals = list(task._client.tasks(ids=[task.fields["retryOf"]]))
        if not originals:
            return
        task, is_original = originals[0], True
