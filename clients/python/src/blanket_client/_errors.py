import logging
from typing import Any

type Json = dict[str, Any]

log = logging.getLogger("blanket_client")


class BlanketError(Exception):
    """A request failed. `code` is one of those in docs/errors.md."""

    def __init__(self, message: str, code: str = "", details: Json | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.details = details or {}


class TaskFailed(Exception):
    """A task ended without a result. `task` has its fields, as REST returns them."""

    def __init__(self, message: str, task: Json | None = None) -> None:
        super().__init__(message)
        self.task = task or {}


class TaskTimedOut(TaskFailed):
    """The task ran longer than its `timeout`."""


class OutOfMemory(TaskFailed):
    """The task was killed for lack of memory."""


class NodeLost(TaskFailed):
    """The task's node was lost, and its result with it. The task may have run."""


class RemoteTraceback(Exception):
    """The `__cause__` of an exception that was raised on a node."""


def refusal(body: Json) -> BlanketError:
    return BlanketError(body["error"], body["code"], body.get("details"))


def failure_of(task: Json, stderr: str) -> TaskFailed:
    state, reason = task["state"], task["reason"] or f"exit code {task['exitCode']}"
    if task.get("private"):
        reason = f"the details are private to {task['owner']}"
    kind, advice = TaskFailed, ""
    if state == "TIMEDOUT":
        kind, advice = TaskTimedOut, "Raise timeout=, or set it to 0 for no limit."
    elif state == "LOST" or (state == "SKIPPED" and task["attempt"] > 0):
        kind, advice = NodeLost, 'If it is safe to run twice, pass on_lost="rerun".'
    elif task["cause"] in ("out-of-memory", "node-out-of-memory"):
        kind, advice = OutOfMemory, "Reserve more with memory=."
    place = f" on {task['node']}" if task["node"] else ""
    lines = [f"task {task['id']} ended as {state}{place}: {reason}", advice, stderr.rstrip()]
    return kind("\n".join(filter(None, lines)), task)
