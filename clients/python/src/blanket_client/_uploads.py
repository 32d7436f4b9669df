"""Turns local files and directories into uploads, as `blanket run -f` does."""

import os
import stat
import tarfile
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from ._blobs import Blob, blob_of, read_unchanged
from ._errors import BlanketError, Json, log
from ._ignore import Rule, is_ignored, parse_rules
from ._settings import decode

LocalPath = str | os.PathLike[str]
# A mapping leads from the local path to the path in the task's directory.
Files = LocalPath | Iterable[LocalPath] | Mapping[Any, str]

RESERVED = {"blanket.progress", "blanket.order"} | {
    f"blanket.{stream}.{kind}" for stream in ("stdout", "stderr") for kind in ("log", "hole")
}
PART_BYTES = 1 << 20
# A task has at most 100 uploads. The rest are for an executor's own.
PARTS_MAX = 64


@dataclass(frozen=True)
class Upload:
    path: str
    blob: Blob
    flags: Sequence[str] = ()

    def to_json(self) -> Json:
        return {"path": self.path, "sha256": self.blob.sha256, **dict.fromkeys(self.flags, True)}


@dataclass(frozen=True)
class Entry:
    path: str
    seen: os.stat_result
    target: str = ""

    @property
    def size(self) -> int:
        return self.seen.st_size if stat.S_ISREG(self.seen.st_mode) else 0


def sources_of(files: Files) -> list[tuple[str, str]]:
    """Pairs of a local path and its destination."""
    if isinstance(files, Mapping):
        return [(os.fspath(local), os.path.normpath(path)) for local, path in files.items()]
    paths = [files] if isinstance(files, str | os.PathLike) else files
    names = [(os.fspath(path), Path(path).name) for path in paths]
    return [(local, "." if name in ("", "..") else name) for local, name in names]


def uploads_of(sources: Sequence[tuple[str, str]], rules: Sequence[Rule] = ()) -> list[Upload]:
    trees = [source for source in sources if os.path.isdir(source[0])]
    singles = [_file_upload(*source) for source in sources if source not in trees]
    parts = [
        Upload(path, blob_of(partial(_pack, os.path.realpath(root), part)), ["unpack"])
        for root, path in trees
        for part in _split(
            Scan(root, is_at_top=path == ".").run(rules), (PARTS_MAX - len(singles)) // len(trees)
        )
    ]
    # The later upload wins, so a single file overrides the same path in a directory.
    return parts + singles


def _file_upload(local: str, path: str) -> Upload:
    seen = os.stat(local)
    if not stat.S_ISREG(seen.st_mode):
        raise BlanketError(f"cannot upload {local}: it is not a regular file.", "UPLOAD_INVALID")
    flags = {"executable": seen.st_mode & 0o100, "private": not seen.st_mode & 0o044}
    blob = blob_of(partial(read_unchanged, os.path.abspath(local), seen))
    return Upload(path, blob, [flag for flag, is_set in flags.items() if is_set])


@dataclass
class Scan:
    root: str
    is_at_top: bool
    entries: list[Entry] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    def run(self, rules: Sequence[Rule]) -> list[Entry]:
        self._directory("", rules)
        if self.problems:
            more = f" and {len(self.problems) - 10} more" if len(self.problems) > 10 else ""
            raise BlanketError(
                f"cannot upload {', '.join(self.problems[:10])}{more}; "
                f"fix that, or add a pattern to {Path(self.root, '.blanketignore')}.",
                "UPLOAD_INVALID",
            )
        return self.entries

    def _directory(self, prefix: str, rules: Sequence[Rule]) -> None:
        directory = Path(self.root, prefix)
        if (file := directory / ".blanketignore").exists():
            rules = [*rules, *parse_rules(decode(file.read_bytes()), prefix)]
        for found in sorted(os.scandir(directory), key=lambda found: found.name):
            path = prefix + found.name
            try:
                if not is_ignored(rules, path, found.is_dir(follow_symlinks=False)):
                    self._entry(path, found.path, rules)
            except OSError as error:
                self.problems.append(f"{found.path} ({error.strerror or error})")

    def _entry(self, path: str, local: str, rules: Sequence[Rule]) -> None:
        seen = os.lstat(local)
        if self.is_at_top and path.lower() in RESERVED:
            log.warning("leaving out %s, because Blanket uses that name", local)
        elif stat.S_ISDIR(seen.st_mode):
            entries, problems = len(self.entries), len(self.problems)
            self.entries.append(Entry(path, seen))
            self._directory(f"{path}/", rules)
            if len(self.problems) > problems and Path(local, "pyvenv.cfg").exists():
                del self.entries[entries:], self.problems[problems:]
                log.warning("leaving out %s, because a virtual environment cannot move", local)
        elif stat.S_ISLNK(seen.st_mode):
            self.entries.append(Entry(path, seen, self._target(path, os.readlink(local))))
        elif stat.S_ISREG(seen.st_mode):
            self.entries.append(Entry(path, seen))
        else:
            raise OSError("a socket, pipe or device")

    def _target(self, path: str, written: str) -> str:
        # An absolute link may spell the root either way.
        for root in (os.path.realpath(self.root), os.path.abspath(self.root)):
            if target := inner_target(root, path, written):
                return target
        raise OSError(f"a link to {written}, outside the directory")


def inner_target(root: LocalPath, path: str, written: str) -> str | None:
    """The normalized, relative target of a link below `root`, or None if it leads outside."""
    start = Path(root, path).parent
    end = Path(os.path.normpath(start / written))
    return os.path.relpath(end, start) if end.is_relative_to(root) else None


def _split(entries: list[Entry], parts_max: int) -> list[list[Entry]]:
    """The largest files get a part each. The rest go by their paths, so an edit changes one part."""
    half = max(parts_max, 0) // 2
    largest = sorted(entries, key=lambda entry: -entry.size)[:half]
    alone = {entry.path: [entry] for entry in largest if entry.size > PART_BYTES // 2}
    rest = [entry for entry in entries if entry.path not in alone]
    size = sum(entry.size + tarfile.BLOCKSIZE for entry in rest)
    count = min(max(half, 1), 1 << (size // PART_BYTES).bit_length())
    buckets: dict[int, list[Entry]] = {}
    for entry in rest:
        buckets.setdefault(zlib.crc32(os.fsencode(entry.path)) % count, []).append(entry)
    return [*buckets.values(), *alone.values()] or [[]]


def _pack(root: str, entries: list[Entry]) -> Iterator[bytes]:
    """A tar file without times and owners, so that equal content has an equal hash."""
    for entry in entries:
        mode = entry.seen.st_mode
        closed = (0 if mode & 0o040 else 0o070) | (0 if mode & 0o004 else 0o007)
        header = tarfile.TarInfo(entry.path)
        header.mode = (0o755 if mode & 0o100 else 0o644) & ~closed
        header.size, header.linkname = entry.size, entry.target
        if not stat.S_ISREG(mode):
            header.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
        yield header.tobuf(tarfile.GNU_FORMAT)
        if header.isfile():
            yield from read_unchanged(os.path.join(root, entry.path), entry.seen)
            yield bytes(-entry.size % tarfile.BLOCKSIZE)
    yield bytes(2 * tarfile.BLOCKSIZE)
