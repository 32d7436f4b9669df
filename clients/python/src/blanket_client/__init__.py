"""Runs commands and Python functions on a Blanket cluster. See docs/python.md."""

from ._client import Client, Task
from ._errors import BlanketError, NodeLost, OutOfMemory, TaskFailed, TaskTimedOut
from ._executor import Executor

__all__ = [
    "BlanketError",
    "Client",
    "Executor",
    "NodeLost",
    "OutOfMemory",
    "Task",
    "TaskFailed",
    "TaskTimedOut",
]
