"""Turns what the runner reported back into values. See docs/protocol.md#python-calls."""

import base64
import re
import time
from collections.abc import Collection, Iterator
from typing import Any

from ._errors import BlanketError, Json, RemoteTraceback, TaskFailed
from ._http import PATIENCE_SECONDS, PAUSE_SECONDS
from ._runner import RESULT_FILE, RESULT_NAME, THREADS_NAME
from ._session import Session, has_ended
from ._unpickle import VERSION, Unpickler

type Trust = bool | str | Collection[str]


def fetch_result(session: Session, task: Json) -> bytes | None:
    """What the runner of an ended task reported, if it got that far."""
    if task["state"] != "SUCCESS" and (task["state"], task["exitCode"]) != ("ERROR", 1):
        return None
    reported = task["result"] or {}
    if inline := reported.get(RESULT_NAME):
        return base64.b64decode(inline)
    try:
        return session._read(task["id"], RESULT_FILE)
    except BlanketError as error:
        if error.code != "FILE_UNKNOWN":
            raise
        return None


def value_of(
    session: Session, task: Json, result: bytes | None, return_exceptions: bool = False
) -> Any:
    """Returns what the call returned, or raises what it raised. A chunk's value is a list."""
    if result is None:
        if task["state"] != "SUCCESS":
            raise session._failure(task)
        message = (
            f"task {task['id']} has no result: its process exited early, or its files are gone"
        )
        raise TaskFailed(message, task)
    failures, value = _load(task, result)
    if isinstance(failures, str):
        raise _exception_of(task, failures, value)
    if THREADS_NAME in (task["result"] or {}):
        problem = "left threads running, which were stopped; join them, or make them daemons"
        raise TaskFailed(f"the call of task {task['id']} {problem}", task)
    for offset, failure in (failures or {}).items():
        value[offset] = _exception_of(task, *failure)
        if not return_exceptions:
            raise value[offset]
    return value


def _load(task: Json, content: bytes) -> Any:
    found = re.search(r"\.zip (3\.\d+)", task["defaultEnv"]["DEFAULT_COMMAND"])
    return Unpickler(content, found[1] if found else VERSION).load()


def _exception_of(task: Json, trace: str, pickled: bytes) -> Any:
    where = f"task {task['id']} on {task['node']}"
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
        return TaskFailed(message, task)
    return error


def check_kind(task: Json, is_map: bool) -> None:
    if "PICKLED_CALL" not in task["defaultEnv"]:
        raise TypeError(f"task {task['id']} is not a Python call; use wait(), logs() or read()")
    if is_map != bool(task["group"]):
        advice = "a single call; use result()" if is_map else "a map; use results()"
        raise TypeError(f"task {task['id']} is {advice}")


def result_of(session: Session, task: Json, trust: Trust) -> Any:
    group = [session._find(task["parent"])] if task["parent"] else []
    check_trust(session, [task, *group], trust)
    value = value_of(session, task, fetch_result(session, task))
    return value[0] if _shape_of(task)[1] == 1 else value


def results_of(
    session: Session, group: Json, trust: Trust, return_exceptions: bool
) -> Iterator[Any]:
    members = _ended_members(session, group)
    # Read again, because a retry may have replaced members meanwhile.
    check_trust(session, [session._find(group["id"]), *members.values()], trust)
    count, chunksize = _shape_of(group)
    unlaunched = session._failure(group)
    for at in range(group["group"]["total"]):
        member = members.get(at + 1)
        result = fetch_result(session, member) if member else None
        try:
            if member is None:
                raise unlaunched.with_traceback(None)
            values = value_of(session, member, result, return_exceptions)
        except (Exception, SystemExit) as error:
            if not (return_exceptions and chunksize):
                raise
            values = [error] * min(chunksize, count - at * chunksize)
        yield from values


def _shape_of(task: Json) -> tuple[int, int]:
    """A map's number of items and its chunk size. Zeros for a call, or a map stored without them."""
    count, chunksize, *_ = task["defaultEnv"].get("PICKLED_MAP", "0 0").split()
    return int(count), int(chunksize)


def _ended_members(session: Session, group: Json) -> dict[int, Json]:
    """A node may hear of a group's end before it hears of the last members."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        members = session._members(group["id"])
        succeeded = sum(member["state"] == "SUCCESS" for member in members)
        is_whole = succeeded >= group["group"]["succeeded"] and all(has_ended(m) for m in members)
        if is_whole or time.monotonic() > deadline:
            return {member["index"]: member for member in members if has_ended(member)}
        time.sleep(PAUSE_SECONDS)


def check_trust(session: Session, tasks: list[Json], trust: Trust) -> None:
    if trust is True:
        return
    caller = session.request("GET", "/whoami")["owner"]
    trusted = {caller, *([trust] if isinstance(trust, str) else trust or ())}
    authors = {name for task in tasks for name in _authors_of(session, task)}
    if others := sorted(authors - trusted):
        raise BlanketError(
            f"you are {caller}, but {', '.join(others)} submitted, edited or retried task "
            f"{tasks[0]['id']}. Loading its result can run their code on this machine; "
            f"to allow that, pass trust={sorted(authors - {caller})}.",
            "RESULT_UNTRUSTED",
            {"owners": others},
        )


def _authors_of(session: Session, task: Json) -> Iterator[str]:
    yield task["owner"]
    yield from task.get("editors", ())
    # A stored task may lack `editors`. Its actions are only the last of each kind, and a retry is
    # recorded only in its original.
    is_original = False
    while True:
        for one in task["actions"]:
            # The retry of a single call is another task, and does not change this one.
            is_retry = one["action"] == "retried" and (is_original or task["group"])
            if is_retry or one["action"] == "edited":
                yield one["by"]
        if task["parent"] or not task["retryOf"]:
            return
        originals = list(session._list([task["retryOf"]]))
        if not originals:
            return
        task, is_original = originals[0], True
