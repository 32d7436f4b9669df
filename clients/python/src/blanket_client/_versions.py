"""Describes what was sent and what is on disk, so that a download can compare them."""

import hashlib
import os
import stat
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from ._git import comparable_hash
from ._links import read_link
from ._uploads import Entry, Upload
from ._windows import mode_of

MS_NS = 1_000_000
# The CLI sets a time this far into its millisecond, at most.
ROUNDING_NS = 750


class Version(NamedTuple):
    kind: int
    content: str
    is_executable: bool


class Input(NamedTuple):
    # The absolute local path.
    origin: str
    version: Version
    size: int
    mtime_ns: int
    # An executor sends its modules without their times.
    is_dated: bool


class Sent(NamedTuple):
    # By path in the task's directory.
    inputs: Mapping[str, Input]
    # In Unix milliseconds.
    at: int
    # The absolute local paths that the uploads left out, by their path in the task's directory.
    left_out: Mapping[str, str]


NOTHING_SENT = Sent({}, 0, {})


def sent_of(uploads: Iterable[Upload], at: int, earlier: Sent) -> Sent:
    """Shares equal inputs with an earlier submission, so that a sweep takes little memory."""
    inputs = {}
    left_out = {}
    for upload in uploads:
        local = Path(upload.local)
        # If the user named a link, a download beside it must leave that link alone.
        is_named = upload.path != "." and local.name != ".."
        origin = local.parent.resolve() / local.name if is_named else local.resolve()
        for unsent, _ in upload.left_out:
            left_out[Path(upload.path, unsent).as_posix()] = str(origin / unsent)
        for entry in upload.entries:
            name, seen = sys.intern(Path(upload.path, entry.path).as_posix()), entry.seen
            path = origin / entry.path
            version = _version_of(entry, path)
            one = Input(str(path), version, seen.st_size, seen.st_mtime_ns, upload.is_dated)
            inputs[name] = earlier.inputs[name] if earlier.inputs.get(name) == one else one
    return Sent(inputs, at, earlier.left_out if left_out == earlier.left_out else left_out)


def _version_of(entry: Entry, path: Path) -> Version:
    mode = entry.mode
    is_executable = stat.S_ISREG(mode) and bool(mode & 0o100)
    content = comparable_hash(path, entry.sha256) if stat.S_ISREG(mode) else entry.target
    return Version(stat.S_IFMT(mode), content, is_executable)


def version_at(path: Path) -> Version | None:
    """Reads the content, because a write through a memory map may change no time."""
    try:
        entry = Entry("", path.lstat())
        if stat.S_ISREG(entry.seen.st_mode):
            with open(path, "rb") as file:
                entry.sha256 = hashlib.file_digest(file, "sha256").hexdigest()
            entry.file_mode = mode_of(str(path), entry.seen)
        else:
            entry.target = read_link(path) or ""
    except FileNotFoundError, NotADirectoryError, PermissionError:
        return None
    return _version_of(entry, path)


def paths_below(root: Path) -> list[Path]:
    """Relative to `root`, which is the first. Follows no link."""
    paths = [root]
    for path in paths:
        if is_directory(path):
            paths += path.iterdir()
    return [path.relative_to(root) for path in paths]


def versions_below(root: Path) -> dict[Path, Version | None]:
    return {path: version_at(root / path) for path in paths_below(root)}


def is_directory(path: Path) -> bool:
    return read_link(path) is None and path.is_dir()


def edited_at(path: Path) -> int | None:
    """In Unix milliseconds. None if the path is absent, or has the time that a download gave it.

    Downloads set whole milliseconds, while a write gets the file system's finer time. If it has
    none, everything counts as an edit. This only decides which of two versions keeps the name.
    """
    try:
        seen = os.lstat(path)
    except FileNotFoundError, NotADirectoryError, PermissionError:
        return None
    at, rest_ns = divmod(seen.st_mtime_ns, MS_NS)
    was_set = rest_ns <= ROUNDING_NS and seen.st_mtime_ns != seen.st_ctime_ns
    has_finer_times = seen.st_ctime_ns % MS_NS != 0
    return None if was_set and has_finer_times else at
