"""Runs commands and Python functions on a Blanket cluster. See docs/python.md."""

from ._client import Client
from ._dispatcher import TaskFuture
from ._errors import BlanketError, NodeLost, OutOfMemory, TaskFailed, TaskTimedOut
from ._executor import Executor
from ._options import CallOptions, TaskOptions
from ._task import Task

__all__ = [
    "BlanketError",
    "CallOptions",
    "Client",
    "Executor",
    "NodeLost",
    "OutOfMemory",
    "Task",
    "TaskFailed",
    "TaskFuture",
    "TaskOptions",
    "TaskTimedOut",
]
