"""Moves downloaded files into a directory that the user works in. It follows no link.

An input has three versions: what was sent, what the task left, and what is there now.
"""

import errno
import itertools
import math
import os
import re
import shutil
import stat
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from ._errors import log
from ._git import is_in_repository, is_object
from ._links import inner_text
from ._record import Record
from ._selection import left_out_of
from ._uploads import RESERVED
from ._versions import (
    MS_NS,
    NOTHING_SENT,
    Sent,
    Version,
    edited_at,
    is_directory,
    paths_below,
    version_at,
    versions_below,
)
from ._windows import make_writable

NAME_BYTES_MAX = 255
# Python and its tools renew these on every machine, so a conflict there loses no result.
IN_CACHE = re.compile(r"(^|/)(__pycache__|\.(pytest|mypy|ruff)_cache)/")


@dataclass
class Download:
    """What the archives of one `download` share. A group has one archive for each member."""

    # The real path of the directory that the user named.
    top: Path
    record: Record
    sent: Sent = NOTHING_SENT
    # A partial download lacks files that the task has.
    is_partial: bool = False
    # In Unix milliseconds. Set only if nothing else is known of the submission.
    created_at: int | None = None
    has_uploads: bool = False
    # Whether the inputs reached the task with their modification times.
    has_times: bool = False
    # The number of files that were left out because they came from `top`.
    returned: int = 0
    exclude: Sequence[str] = ()
    # The sizes of the virtual environments that were saved.
    environments: dict[Path, int] = field(default_factory=dict)
    # The id of an array or a workflow run.
    group: str | None = None
    # With `created_at`: the destinations of the uploaded directories, and the SHA-256 of the file
    # that was uploaded at a path, if any.
    trees: Sequence[str] = ()
    sent_hash: Callable[[str], str | None] = lambda _: None
    # The paths that were saved, and the repositories that the task has.
    written: list[Path] = field(default_factory=list)
    repositories: set[Path] = field(default_factory=set)
    # A sentence for each result that is not at its own path.
    conflicts: list[str] = field(default_factory=list)

    def save_record(self) -> None:
        if self.is_source or self.group:
            paths = (path.relative_to(self.top).as_posix() for path in self.written)
            self.record.add(paths, self.group)

    def set_aside_other_groups(self) -> None:
        """Moves away what other groups left, so that a glob over the folders finds only one run."""
        stale: set[Path] = set()
        for name in self.record.of_other_groups(self.group) if self.group else ():
            # A part of a repository is of no use.
            before, repository, _ = name.partition("/.git/")
            path = self.top / (before + repository)
            if path not in self.repositories and path.parent.resolve() == path.parent:
                backups = itertools.takewhile(os.path.lexists, _backup_names(path))
                stale.update(one.relative_to(self.top) for one in (path, *backups))
        if not stale:
            return
        place = _backup_name(self.top / ".earlier")
        for path in stale:
            for parent in reversed(path.parents):
                (place / parent).mkdir((self.top / parent).stat().st_mode & 0o777, exist_ok=True)
            (self.top / path).rename(place / path)
        moved = paths_below(place)
        for path in reversed(moved[1:]):
            if is_directory(self.top / path) and not os.listdir(self.top / path):
                (self.top / path).rmdir()
        self.record.add((Path(place.name, one).as_posix() for one in moved), role="backup")
        log.warning("moved the results of an earlier group to %s", place)

    @cached_property
    def is_source(self) -> bool:
        """Whether `top` was uploaded, or has inputs in place."""
        if self.created_at is not None:
            # A guess, as for files=["."].
            with suppress(FileNotFoundError):
                return self.has_uploads and self.top == Path().resolve()
        inputs = self.sent.inputs.items()
        return any(Path(one.origin) in (self.top, self.top / name) for name, one in inputs)

    @cached_property
    def sent_as(self) -> list[str]:
        """Where the task has a copy of `top`, apart from its own directory."""
        names = []
        if self.created_at is None:
            top = str(self.top)
            names = [name for name, one in self.sent.inputs.items() if one.origin == top]
        elif self.has_uploads:
            # A guess, as for files=["."]. Each file is compared before it is left out.
            with suppress(ValueError, FileNotFoundError):
                names = [self.top.relative_to(Path().resolve()).as_posix()]
        return [name for name in names if name != "."]

    def is_rewritten(self, at: int | None, sent_ns: int) -> bool:
        """Whether an input's time in the archive shows that the task wrote to it."""
        return self.has_times and at is not None and at > max(0, sent_ns // MS_NS)

    def is_returning(self, name: str, new: Path, at: int | None) -> bool:
        """Whether this was sent from `top`, and would come back unchanged one level deeper."""
        for folder in self.sent_as:
            is_inside = name.startswith(f"{folder}/")
            if is_directory(new):
                is_above = f"{folder}/".startswith(f"{name}/")
                if (is_inside or is_above) and self._was_directory_sent(name):
                    return True
            elif is_inside and self._is_as_sent(name, folder, new, at):
                self.returned += 1
                return True
        return False

    def _was_directory_sent(self, name: str) -> bool:
        """Directories are judged after the files."""
        if self.created_at is None:
            return name in self.sent.inputs
        return self.returned > 0 and os.path.isdir(name)

    def _is_as_sent(self, name: str, folder: str, new: Path, at: int | None) -> bool:
        if self.created_at is None:
            sent = self.sent.inputs.get(name)
            if sent is None or (sent.is_dated and self.is_rewritten(at, sent.mtime_ns)):
                return False
            return sent.version == version_at(new)
        # Since the upload, another download may have made it a backup.
        origin = self.top / name.removeprefix(f"{folder}/")
        copies = itertools.chain([origin], _backup_names(origin))
        theirs = version_at(new)
        return any(
            not self.is_rewritten(at, path.lstat().st_mtime_ns) and version_at(path) == theirs
            for path in itertools.takewhile(os.path.lexists, copies)
        )


class Merge:
    def __init__(self, directory: Path, download: Download | None = None):
        self.root = directory.resolve()
        self._download = download or Download(self.root, Record(self.root))
        self.is_partial = self._download.is_partial
        self.is_source = self._download.is_source
        self.environments = self._download.environments
        sent = self._download.sent
        # Only those inputs that a download would put back where they came from.
        self._inputs = {
            name: one
            for name, one in (sent.inputs.items() if self.root == self._download.top else ())
            if Path(one.origin) == self.root / name
        }
        self._left_out = {
            name
            for name, origin in (sent.left_out.items() if self.root == self._download.top else ())
            if Path(origin) == self.root / name
        }
        self._holders = {above.as_posix() for one in self._left_out for above in Path(one).parents}
        self._record = self._download.record
        self._trees = {
            tree: left_out_of(self.root / tree)
            for tree in (self._download.trees if self.root == self._download.top else ())
            if is_directory(self.root / tree)
        }
        self._edited = set(filter(self._is_edited, self._inputs))
        # A result must not look newer than an edit that the task has not seen.
        self.latest = sent.at if self._edited else math.inf
        # The times of the task's files and links, as the archive has them.
        self._times: dict[str, int | None] = {}
        # The inputs of which the task changed only the time.
        self._touched: set[str] = set()

    def _is_edited(self, name: str) -> bool:
        if is_in_repository(f"{name}/"):
            return False
        sent = self._inputs[name]
        try:
            now = os.stat(self.root / name, follow_symlinks=sent.version.kind != stat.S_IFLNK)
        except OSError:
            return True
        return (now.st_size, now.st_mtime_ns) != (sent.size, sent.mtime_ns)

    def admit(self, name: str, new: Path, at: int | None = None) -> bool:
        """Notes an entry of the archive and its time. Returns whether the merge needs it."""
        self._times[name] = at
        if self._download.is_returning(name, new, at):
            return False
        # A repository stays whole.
        if is_in_repository(name):
            return True
        if name not in self._inputs:
            if not is_directory(new) and (edit := self._later_edit(name)):
                self.latest = min(self.latest, edit)
            return True
        if version_at(new) != self._inputs[name].version:
            return True
        if self._is_rewritten(name) and name not in self._edited and not new.is_symlink():
            self._touched.add(name)
        return name in self._touched

    def _is_rewritten(self, name: str) -> bool:
        sent = self._inputs[name]
        return sent.is_dated and self._download.is_rewritten(self._times.get(name), sent.mtime_ns)

    def _later_edit(self, name: str) -> int | None:
        """When the user wrote to this path, which is no known input, if that was during the run."""
        if (since := self._download.created_at) is not None:
            # An unchanged input has a time from this machine's clock, and from before the upload.
            since = min(since, self._times.get(name) or since)
        elif self._inputs and any(one.as_posix() in self._inputs for one in Path(name).parents):
            since = self._download.sent.at
        else:
            return None
        old = self.root / name
        if name in RESERVED or (at := edited_at(old)) is None or at <= since:
            return None
        # A file behind a link is not in this directory.
        return at if old.parent.resolve() == old.parent else None

    def _is_unsent(self, name: str) -> bool:
        """Whether an upload in place left out this path, or something in it."""
        if not (self._left_out or self._trees) or not os.path.lexists(self.root / name):
            return False
        if self._trees:
            paths = (Path(name, one).as_posix() for one in paths_below(self.root / name))
            return any(map(self._was_left_out, paths))
        above = (one.as_posix() for one in [Path(name), *Path(name).parents])
        is_inside = name not in self._inputs and not self._left_out.isdisjoint(above)
        return is_inside or name in self._holders

    def _was_left_out(self, name: str) -> bool:
        """For a task that was looked up: the rules leave out this file, and the task lacks it."""
        if name in RESERVED or is_directory(self.root / name) or self._record.has_result(name):
            return False
        is_left_out = any(
            leaves_out(Path(name).relative_to(tree).as_posix())
            for tree, leaves_out in self._trees.items()
            if Path(tree) in Path(name).parents
        )
        return is_left_out and self._download.sent_hash(name) is None

    def run(self, new: Path) -> None:
        self._entry(new, ".")

    def _entry(self, new: Path, name: str) -> None:
        old = self.root / name
        is_repository = new.name.lower() == ".git" and (is_directory(new) or is_directory(old))
        if is_repository and (name in self._inputs or os.path.lexists(old)):
            self._repository(new, name)
        elif is_directory(new) and (is_directory(old) or self._is_deleted_directory(name)):
            self._directory(new, name)
        elif name in self._touched:
            if not self._is_edited(name) and not old.is_symlink():
                if self._record.has_result(name):
                    self._download.written.append(old)
                _copy_times(new.stat(), old)
        elif self.is_conflict(new, name):
            self._save_beside(new, name)
        else:
            paths = paths_below(new)
            replace(new, old)
            self._download.written += (old / one for one in paths)

    def _save_beside(self, new: Path, name: str) -> None:
        if IN_CACHE.search(name):
            return
        old = self.root / name
        if self._is_unsent(name):
            what = f"the task did not get your {old}"
        elif (theirs := version_at(new)) and theirs.content == self._download.sent_hash(name):
            # It is an input that only the user has changed.
            return
        else:
            what = f"both you and the task changed {old}"
        kept = _backup_name(old, "task-")
        _move(new, kept)
        self._download.conflicts.append(f"{what}; kept yours, and saved the task's as {kept.name}")

    def _directory(self, new: Path, name: str) -> None:
        old, seen = self.root / name, new.stat()
        if was_deleted := not old.exists():
            old.mkdir(stat.S_IMODE(seen.st_mode))
        for child in sorted(os.listdir(new)):
            self._entry(new / child, Path(name, child).as_posix())
        if was_deleted and not os.listdir(old):
            old.rmdir()
        elif name != "." and name not in self._inputs:
            _copy_times(seen, old)

    def _is_deleted_directory(self, name: str) -> bool:
        was_directory = name in self._inputs and self._inputs[name].version.kind == stat.S_IFDIR
        return was_directory and not os.path.lexists(self.root / name)

    def is_conflict(self, new: Path, name: str) -> bool:
        sent = self._inputs.get(name)
        is_unsent = self._is_unsent(name)
        if sent is None and not is_unsent and self._later_edit(name) is None:
            return False
        ours = version_at(self.root / name)
        if ours and ours.kind == stat.S_IFLNK:
            ours = ours._replace(content=inner_text(self.root, name, ours.content) or ours.content)
        if ours == version_at(new):
            return False
        if sent is None or is_unsent or ours != sent.version:
            return True
        was_directory = sent.version.kind == stat.S_IFDIR
        return was_directory and any(f"{one}/".startswith(f"{name}/") for one in self._edited)

    def _repository(self, new: Path, name: str) -> None:
        """Takes all of the task's `.git` or nothing, because a mixture of two is damaged."""
        old = self.root / name
        self._download.repositories.add(old)
        sent = {
            Path(path).relative_to(name): one.version
            for path, one in self._inputs.items()
            if f"{path}/".startswith(f"{name}/")
        }
        theirs = versions_below(new)
        if theirs == sent:
            return
        ours = versions_below(old)
        # They keep the user's commits recoverable, whatever the task has deleted.
        objects = {path: ours[path] for path in ours.keys() - theirs if "objects" in path.parts}
        if ours == theirs | objects:
            return
        untouched = [
            path
            for path, one in sent.items()
            if one.kind != stat.S_IFDIR
            and one == theirs.get(path)
            and not self._is_rewritten(Path(name, path).as_posix())
        ]
        why = None
        if ours != sent:
            why = "it is not what the task got"
        elif self.is_partial or not is_directory(new):
            why = "this download lacks files"
        elif not untouched:
            why = "the task replaced it"
        elif any(_is_rewritten_object(path, ours[path], theirs.get(path)) for path in ours):
            why = "the task changed a file in .git/objects, which may damage it"
        if why:
            advice = "for the task's, download to a new directory"
            self._download.conflicts.append(f"did not update {old}, because {why}; {advice}")
            return
        for path in objects:
            if (old / path).is_file():
                (new / path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(old / path, new / path)
        # Without times, a new repository looks like one that `git gc` has packed.
        if objects and not self._download.has_times and not any(map(is_object, untouched)):
            _set_aside(old)
            return _move(new, old)
        earlier = old.rename(_backup_name(old))
        _move(new, old)
        for path in ours:
            make_writable(earlier / path)
        shutil.rmtree(earlier, ignore_errors=True)


def _is_rewritten_object(path: Path, ours: Version | None, theirs: Version | None) -> bool:
    if ours is None or theirs is None:
        return False
    return ours.content != theirs.content and is_object(path)


def _copy_times(seen: os.stat_result, path: Path) -> None:
    # Only the owner may set them, and not on every file system.
    with suppress(OSError):
        os.utime(path, ns=(seen.st_atime_ns, seen.st_mtime_ns))


def make_directory(path: Path) -> Path:
    if not is_directory(path):
        _set_aside(path)
        path.mkdir()
    return path


def replace(new: Path, old: Path) -> None:
    """Keeps a backup of `old` if it differs."""
    ours = version_at(old)
    if ours is None or ours != version_at(new):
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
    return next(one for one in _backup_names(path, mark) if not os.path.lexists(one))


def _backup_names(path: Path, mark: str = "") -> Iterator[Path]:
    for number in itertools.count(1):
        stem, suffix = path.name, f".~{mark}{number}~"
        while len(os.fsencode(stem + suffix)) > NAME_BYTES_MAX:
            stem = stem[:-1]
        yield path.with_name(stem + suffix)
