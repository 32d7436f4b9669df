"""Remembers what downloads wrote into a directory.

The CLI shares the record; see `client/files/download-record.ts`. If it cannot be read or written,
its files count as the user's.
"""

import hashlib
import json
import os
import stat
import tempfile
from collections.abc import Iterable
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from ._errors import Json

VERSION = 1
LARGEST_SAMPLES = 8
# The newest records outlast their directories, which may only have moved.
MOVABLE_RECORDS_MAX = 500
LOG = "blanket.stdout.log"
UNREADABLE = (OSError, ValueError, TypeError, KeyError)


class Record:
    def __init__(self, directory: Path):
        self._root = directory.resolve()
        own = _parse(self._file())
        is_current = any(self._is_copy(path, one) for path, one in own.items())
        self._entries = own if is_current else self._from_elsewhere() or own

    def has_result(self, path: str) -> bool:
        """Whether a download wrote this file and it is unchanged, or anything in this directory."""
        if path.endswith("/"):
            return path in self._holders
        written = self._entries.get(path)
        now = written and self._describe(path)
        return bool(written and now and now.items() <= written.items())

    def of_other_groups(self, group: str) -> list[str]:
        """The unchanged files that the downloads of other arrays and workflow runs wrote."""
        paths = (path for path, one in self._entries.items() if one.get("group", group) != group)
        return list(filter(self.has_result, paths))

    def add(self, paths: Iterable[str], group: str | None = None, role: str = "result") -> None:
        facts = {"role": role} | ({"group": group} if group else {})
        added = {path: one | facts for path in paths if (one := self._describe(path))}
        if not added:
            return
        known = _parse(self._file())
        kept = {path: one for path, one in known.items() if os.path.lexists(self._root / path)}
        self._write(kept | added)

    def _write(self, entries: dict[str, Json]) -> None:
        header = {"version": VERSION, "directory": str(self._root), "samples": _samples_of(entries)}
        text = f"{json.dumps(header)}\n{json.dumps(list(entries.items()))}\n"
        with suppress(OSError):
            file = self._file()
            file.parent.mkdir(0o700, parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=file.parent, delete=False) as part:
                part.write(text)
            os.replace(part.name, file)
            for old in _newest_first(file.parent)[MOVABLE_RECORDS_MAX:]:
                with suppress(*UNREADABLE):
                    if not os.path.exists(_header_of(old)["directory"]):
                        old.unlink()

    @cached_property
    def _holders(self) -> set[str]:
        results = [path for path, one in self._entries.items() if one.get("role") == "result"]
        return {f"{above.as_posix()}/" for path in results for above in Path(path).parents}

    def _from_elsewhere(self) -> dict[str, Json]:
        """Takes over the record that the directory had before it was renamed, moved or copied."""
        for file in _newest_first(self._file().parent)[:MOVABLE_RECORDS_MAX]:
            with suppress(*UNREADABLE):
                header = _header_of(file)
                is_gone = not os.path.exists(header["directory"])
                # An older program writes no samples.
                samples = header.get("samples") or _samples_of(_parse(file) if is_gone else {})
                if not any(self._is_here(*sample) for sample in samples):
                    continue
                entries = _parse(file)
                # A move to another file system gives every file a new change time.
                for path, one in entries.items():
                    if self._is_copy(path, one) and (now := self._describe(path)):
                        one["ctimeMs"] = now["ctimeMs"]
                # The old one would be out of date if the directory moved back.
                if is_gone:
                    file.replace(self._file())
                self._write(entries)
                return entries
        return {}

    def _is_here(self, path: str, written: Json) -> bool:
        """Apart from a log, an equal file may be the input that a result is a copy of."""
        return self._is_copy(path, written, () if Path(path).name == LOG else ("ctimeMs",))

    def _is_copy(self, path: str, written: Json, more: Iterable[str] = ()) -> bool:
        now = self._describe(path)
        keys = ("size", "mtimeMs", *more)
        return now is not None and all(now[key] == written.get(key) for key in keys)

    def _file(self) -> Path:
        given = os.getenv("XDG_STATE_HOME", "")
        state = given if os.path.isabs(given) else os.path.expanduser("~/.local/state")
        name = hashlib.sha256(os.fsencode(self._root)).hexdigest()
        return Path(state, "blanket/downloads", f"{name}.jsonl")

    def _describe(self, path: str) -> Json | None:
        try:
            seen = os.lstat(self._root / path)
        except OSError, ValueError:
            return None
        if stat.S_ISDIR(seen.st_mode):
            return None
        times = {"mtimeMs": _as_in_node(seen.st_mtime_ns), "ctimeMs": _as_in_node(seen.st_ctime_ns)}
        return {"role": "result", "size": seen.st_size, **times}


def _parse(file: Path) -> dict[str, Json]:
    with suppress(*UNREADABLE):
        header, entries = file.read_bytes().split(b"\n")[:2]
        if json.loads(header)["version"] == VERSION:
            return {path: dict(one) for path, one in json.loads(entries)}
    return {}


def _header_of(file: Path) -> Json:
    with open(file, "rb") as lines:
        return dict(json.loads(lines.readline()))


def _newest_first(records: Path) -> list[Path]:
    times = {}
    with suppress(OSError):
        for file in records.iterdir():
            with suppress(FileNotFoundError):
                times[file] = file.stat().st_mtime_ns
    return sorted(times, key=lambda file: -times[file])


def _samples_of(entries: dict[str, Json]) -> list[tuple[str, Json]]:
    """The largest results and the newest log."""
    results = [(path, one) for path, one in entries.items() if one.get("role") == "result"]
    logs = [(path, one) for path, one in results if path.rpartition("/")[2] == LOG]
    largest = sorted(results, key=lambda entry: -entry[1]["size"])[:LARGEST_SAMPLES]
    return largest + sorted(logs, key=lambda entry: -entry[1]["ctimeMs"])[:1]


def _as_in_node(time_ns: int) -> float:
    """Milliseconds, with the same rounding as in Node.js."""
    seconds, rest_ns = divmod(time_ns, 10**9)
    return seconds * 1000 + rest_ns / 10**6
