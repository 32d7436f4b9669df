"""Moves downloaded files into a directory that the user works in. It follows no link.

An input has three versions: what was sent, what the task left, and what is there now.
"""

import errno
import hashlib
import itertools
import math
import os
import re
import shutil
import stat
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ._errors import log
from ._http import CHUNK_BYTES
from ._links import inner_text, read_link
from ._uploads import Entry, Upload
from ._windows import make_writable, mode_of

NAME_BYTES_MAX = 255
GIT_OBJECT = re.compile(r"/objects/([\da-f]{2}/[\da-f]{38,62}|pack/pack-[\da-f]+\.(pack|idx))$")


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


class Sent(NamedTuple):
    # By path in the task's directory.
    inputs: Mapping[str, Input]
    # In Unix milliseconds.
    at: int


NOTHING_SENT = Sent({}, 0)


def sent_of(uploads: Iterable[Upload], at: int, earlier: Sent) -> Sent:
    """Shares equal inputs with an earlier submission, so that a sweep takes little memory."""
    inputs = {}
    for upload in uploads:
        local = Path(upload.local)
        # If the user named a link, a download beside it must leave that link alone.
        is_named = upload.path != "." and local.name != ".."
        origin = local.parent.resolve() / local.name if is_named else local.resolve()
        for entry in upload.entries:
            name, seen = sys.intern(Path(upload.path, entry.path).as_posix()), entry.seen
            one = Input(
                str(origin / entry.path), _version_of(entry), seen.st_size, seen.st_mtime_ns
            )
            inputs[name] = earlier.inputs[name] if earlier.inputs.get(name) == one else one
    return Sent(inputs, at)


class Merge:
    def __init__(self, directory: Path, sent: Sent = NOTHING_SENT, is_partial: bool = False):
        self.root = directory.resolve()
        # A partial download lacks files that the task has.
        self.is_partial = is_partial
        # Only those inputs that a download would put back where they came from.
        self._inputs = {
            name: one for name, one in sent.inputs.items() if Path(one.origin) == self.root / name
        }
        # A result must not look newer than an edit that the task has not seen.
        self.latest = sent.at if any(map(self._is_edited, self._inputs)) else math.inf

    def _is_edited(self, name: str) -> bool:
        if _is_in_repository(f"{name}/"):
            return False
        sent = self._inputs[name]
        try:
            now = os.stat(self.root / name, follow_symlinks=sent.version.kind != stat.S_IFLNK)
        except OSError:
            return True
        return (now.st_size, now.st_mtime_ns) != (sent.size, sent.mtime_ns)

    def is_unwanted(self, name: str, new: Path) -> bool:
        """Whether this is an input that the task did not change. A repository stays whole."""
        if name not in self._inputs or _is_in_repository(name):
            return False
        return _version_at(new) == self._inputs[name].version

    def run(self, new: Path, name: str = ".") -> None:
        old = self.root / name
        is_repository = new.name.lower() == ".git" and (is_directory(new) or is_directory(old))
        if is_repository and (name in self._inputs or os.path.lexists(old)):
            self._repository(new, name)
        elif is_directory(new) and (is_directory(old) or self._is_deleted_directory(name)):
            self._directory(new, name)
        elif self.is_conflict(new, name):
            kept = _backup_name(old, "task-")
            _move(new, kept)
            message = "conflict: %s is not what the task got, so the task's version is saved as %s"
            log.warning(message, old, kept.name)
        else:
            replace(new, old)

    def _directory(self, new: Path, name: str) -> None:
        old, seen = self.root / name, new.stat()
        if was_deleted := not old.exists():
            old.mkdir(stat.S_IMODE(seen.st_mode))
        for child in sorted(os.listdir(new)):
            self.run(new / child, Path(name, child).as_posix())
        if was_deleted and not os.listdir(old):
            old.rmdir()
        elif name != "." and name not in self._inputs:
            # Only a directory's owner may set its time, and not on every file system.
            with suppress(OSError):
                os.utime(old, ns=(seen.st_atime_ns, seen.st_mtime_ns))

    def _is_deleted_directory(self, name: str) -> bool:
        was_directory = name in self._inputs and self._inputs[name].version.kind == stat.S_IFDIR
        return was_directory and not os.path.lexists(self.root / name)

    def is_conflict(self, new: Path, name: str) -> bool:
        if name not in self._inputs:
            return False
        ours = _version_at(self.root / name)
        if ours and ours.kind == stat.S_IFLNK:
            ours = ours._replace(content=inner_text(self.root, name, ours.content) or ours.content)
        return ours not in (self._inputs[name].version, _version_at(new))

    def _repository(self, new: Path, name: str) -> None:
        """Takes all of the task's `.git` or nothing, because a mixture of two is damaged."""
        old = self.root / name
        sent = {
            Path(path).relative_to(name): one.version
            for path, one in self._inputs.items()
            if f"{path}/".startswith(f"{name}/")
        }
        theirs = _versions_below(new)
        if theirs == sent:
            return
        ours = _versions_below(old)
        # They keep the user's commits recoverable, whatever the task has deleted.
        objects = {path: ours[path] for path in ours.keys() - theirs if "objects" in path.parts}
        if ours == theirs | objects:
            return
        why = None
        if ours != sent:
            why = "it is not what the task got"
        elif self.is_partial or not is_directory(new):
            why = "this download lacks files"
        elif any(_is_rewritten_object(path, ours[path], theirs.get(path)) for path in ours):
            why = "the task changed a file in .git/objects, which may damage it"
        if why:
            message = "did not update %s, because %s; for the task's, download to a new directory"
            log.warning(message, old, why)
            return
        for path in objects:
            if (old / path).is_file():
                (new / path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(old / path, new / path)
        earlier = old.rename(_backup_name(old))
        _move(new, old)
        for path in ours:
            make_writable(earlier / path)
        shutil.rmtree(earlier, ignore_errors=True)


def _is_in_repository(name: str) -> bool:
    return "/.git/" in f"/{name.lower()}"


def _is_rewritten_object(path: Path, ours: Version | None, theirs: Version | None) -> bool:
    """An object is named after its content, so Git never changes one."""
    if ours is None or theirs is None or ours.content == theirs.content:
        return False
    return GIT_OBJECT.search(f"/{path.as_posix()}") is not None


def _version_of(entry: Entry) -> Version:
    mode = entry.mode
    is_executable = stat.S_ISREG(mode) and bool(mode & 0o100)
    return Version(stat.S_IFMT(mode), entry.target or entry.sha256, is_executable)


def _version_at(path: Path) -> Version | None:
    """Reads the content, because a write through a memory map may change no time."""
    try:
        entry = Entry("", path.lstat())
        if stat.S_ISREG(entry.seen.st_mode):
            digest = hashlib.sha256()
            with open(path, "rb") as file:
                while chunk := file.read(CHUNK_BYTES):
                    digest.update(chunk)
            entry.sha256 = digest.hexdigest()
            entry.file_mode = mode_of(str(path), entry.seen)
        else:
            entry.target = read_link(path) or ""
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return None
    return _version_of(entry)


def _versions_below(root: Path) -> dict[Path, Version | None]:
    paths = [root]
    for path in paths:
        if is_directory(path):
            paths += path.iterdir()
    return {path.relative_to(root): _version_at(path) for path in paths}


def is_directory(path: Path) -> bool:
    return read_link(path) is None and path.is_dir()


def make_directory(path: Path) -> Path:
    if not is_directory(path):
        _set_aside(path)
        path.mkdir()
    return path


def replace(new: Path, old: Path) -> None:
    """Keeps a backup of `old` unless it has the same content."""
    if ours := _version_at(old):
        theirs = _version_at(new)
        if theirs and (ours.kind, ours.content) == (theirs.kind, theirs.content):
            return _move(new, old)
    _set_aside(old)
    _move(new, old)


def _move(new: Path, old: Path) -> None:
    make_writable(old)
    try:
        new.replace(old)
    except OSError as error:
        # A directory below the root can be a mount point.
        if error.errno != errno.EXDEV:
            raise
        old.unlink(missing_ok=True)
        shutil.move(new, old)


def _set_aside(path: Path) -> None:
    if os.path.lexists(path):
        kept = path.rename(_backup_name(path))
        log.warning("kept the earlier %s as %s", path, kept.name)


def _backup_name(path: Path, mark: str = "") -> Path:
    def numbered(number: int) -> Path:
        stem, suffix = path.name, f".~{mark}{number}~"
        while len(os.fsencode(stem + suffix)) > NAME_BYTES_MAX:
            stem = stem[:-1]
        return path.with_name(stem + suffix)

    return next(one for one in map(numbered, itertools.count(1)) if not os.path.lexists(one))
