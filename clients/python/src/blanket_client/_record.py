"""Remembers what downloads wrote into the directory that was uploaded.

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


class Record:
    def __init__(self, directory: Path):
        self._root = directory.resolve()

    def has_result(self, path: str) -> bool:
        """Whether a download wrote this file and it is unchanged, or anything in this directory."""
        if path.endswith("/"):
            return path in self._holders
        written = self._entries.get(path)
        now = written and self._describe(path)
        return bool(written and now and now.items() <= written.items())

    def add(self, paths: Iterable[str]) -> None:
        added = {path: one for path in paths if (one := self._describe(path))}
        if not added:
            return
        header = {"version": VERSION, "directory": str(self._root)}
        kept = {
            path: one for path, one in self._read().items() if os.path.lexists(self._root / path)
        }
        text = f"{json.dumps(header)}\n{json.dumps(list((kept | added).items()))}\n"
        with suppress(OSError):
            file = self._file()
            file.parent.mkdir(0o700, parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=file.parent, delete=False) as part:
                part.write(text)
            os.replace(part.name, file)

    @cached_property
    def _entries(self) -> dict[str, Json]:
        return self._read()

    @cached_property
    def _holders(self) -> set[str]:
        results = [path for path, one in self._entries.items() if one.get("role") == "result"]
        return {f"{above.as_posix()}/" for path in results for above in Path(path).parents}

    def _read(self) -> dict[str, Json]:
        with suppress(OSError, ValueError, TypeError, KeyError):
            header, entries = self._file().read_bytes().split(b"\n")[:2]
            if json.loads(header)["version"] == VERSION:
                return {path: dict(one) for path, one in json.loads(entries)}
        return {}

    def _file(self) -> Path:
        given = os.getenv("XDG_STATE_HOME", "")
        state = given if os.path.isabs(given) else os.path.expanduser("~/.local/state")
        name = hashlib.sha256(os.fsencode(self._root)).hexdigest()
        return Path(state, "blanket/downloads", f"{name}.jsonl")

    def _describe(self, path: str) -> Json | None:
        try:
            seen = os.lstat(self._root / path)
        except (OSError, ValueError):
            return None
        if stat.S_ISDIR(seen.st_mode):
            return None
        times = {"mtimeMs": _as_in_node(seen.st_mtime_ns), "ctimeMs": _as_in_node(seen.st_ctime_ns)}
        return {"role": "result", "size": seen.st_size, **times}


def _as_in_node(time_ns: int) -> float:
    """Milliseconds, with the same rounding as in Node.js."""
    seconds, rest_ns = divmod(time_ns, 10**9)
    return seconds * 1000 + rest_ns / 10**6
