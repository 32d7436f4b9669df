"""Prints the output of running calls. It polls, so any number of calls share one connection."""

import sys
from collections import defaultdict

from ._errors import BlanketError, log
from ._http import is_outage
from ._logs import Cursor, bytes_of, read_log
from ._task import Task

LINE_BYTES_MAX = 1 << 16


class Echo:
    def __init__(self, task: Task) -> None:
        self._task = task
        self._cursor = Cursor()
        self._attempt = ""
        self._unfinished: dict[str, bytes] = defaultdict(bytes)

    def print_news(self, is_last: bool = False) -> None:
        pieces = read_log(self._task._cluster, self._task.id, "both", False, self._cursor)
        try:
            for stream, data in pieces:
                attempt = self._cursor.position.partition("@")[2]
                if attempt != self._attempt:
                    self._attempt = attempt
                    self._end_lines(0)
                self._print(stream, bytes_of(data))
        except BlanketError as error:
            if is_outage(error):
                raise
            # Until then, the next poll continues at the cursor.
            if is_last:
                log.warning("cannot show all output of task %s: %s", self._task.id[:8], error)
        self._end_lines(0 if is_last else LINE_BYTES_MAX)

    def _end_lines(self, longer_than: int) -> None:
        for stream, rest in self._unfinished.items():
            if len(rest) > longer_than:
                self._print(stream, b"\n")

    def _print(self, stream: str, data: bytes) -> None:
        lines = (self._unfinished[stream] + data).splitlines(keepends=True)
        is_whole = data.endswith((b"\n", b"\r")) or not lines
        self._unfinished[stream] = b"" if is_whole else lines.pop()
        text = "".join(f"[{self._task.id[:8]}] {line.decode(errors='replace')}" for line in lines)
        try:
            print(text, end="", file=getattr(sys, stream), flush=True)
        except (OSError, ValueError) as error:
            # A closed terminal must not cost the results.
            self._task._client._warn_once(f"cannot print the output of calls: {error}", key="echo")
