"""Remembers what was learned by reading local files, for as long as they are not touched.

Each entry is a file in the CLI's cache directory, with a checksum and then the answer. Any failure
only means that the files are read again.
"""

import hashlib
import json
import os
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ._settle import Disks, LocalFiles

# It is part of every key. Raise it if the entries or the bytes of a tree's parts change.
VERSION = 1
# Less than this is read as fast as it is looked up.
BYTES_MIN = 256 << 10
# Even an empty file costs this much, to read and to store.
FILE_BYTES = 4096
KEPT_SECONDS = 30 * 24 * 3600
# Enough for eight trees with the 500,000 files that a task may have.
BYTES_MAX = 256 << 20
# One new entry in 256 cleans up.
CLEANING_SUFFIX = "00"
CHECKSUM_BYTES = 32


def cached(question: object, files: LocalFiles, read: Callable[[], str], disks: Disks) -> str:
    """Returns the result of `read`, which must depend only on `question` and the files' content."""
    base = Path(os.getenv("XDG_CACHE_HOME") or Path(os.getenv("HOME", ""), ".cache"))
    cost = sum(seen.st_size + FILE_BYTES for seen in files.values())
    # On Windows, `st_ctime` is the time of creation, so an edit can hide.
    if os.name == "nt" or not base.is_absolute() or cost < BYTES_MIN:
        return read()
    entry = base / "blanket/files" / _key_of(question, files)
    with suppress(OSError):
        content = entry.read_bytes()
        if content == _with_checksum(entry, content[CHECKSUM_BYTES:]):
            return content[CHECKSUM_BYTES:].decode()
    is_settled = disks.settle(files)
    answer = read()
    if is_settled:
        with suppress(OSError):
            _remember(entry, answer)
    return answer


def _key_of(question: object, files: LocalFiles) -> str:
    stamps = [
        (path, seen.st_size, seen.st_mtime_ns, seen.st_ctime_ns, seen.st_ino)
        for path, seen in files.items()
    ]
    return hashlib.sha256(json.dumps(["python", VERSION, question, stamps]).encode()).hexdigest()


def _with_checksum(entry: Path, answer: bytes) -> bytes:
    """The checksum also reveals an entry that another process is still writing."""
    return hashlib.sha256(entry.name.encode() + answer).digest() + answer


def _remember(entry: Path, answer: str) -> None:
    for directory in reversed(entry.parents[:3]):
        directory.mkdir(0o700, parents=True, exist_ok=True)
    entry.touch(0o600)
    entry.write_bytes(_with_checksum(entry, answer.encode()))
    if entry.name.endswith(CLEANING_SUFFIX):
        _clean(entry.parent)


def _clean(directory: Path) -> None:
    entries = [(path, path.lstat()) for path in directory.iterdir()]
    size = 0
    for path, seen in sorted(entries, key=lambda entry: -entry[1].st_mtime):
        size += max(seen.st_size, FILE_BYTES)
        if size > BYTES_MAX or time.time() - seen.st_mtime > KEPT_SECONDS:
            with suppress(OSError):
                path.unlink()
