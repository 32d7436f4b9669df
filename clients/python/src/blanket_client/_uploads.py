"""Turns local files and directories into uploads, as `blanket run -f` does."""

import gzip
import hashlib
import json
import os
import posixpath
import stat
import sys
import tarfile
import zlib
from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from typing import Any

from ._blobs import Blob, blob_of, read_unchanged
from ._commits import git_states
from ._declared import Declared, is_declared
from ._errors import BlanketError, Json, log
from ._hash_cache import cached
from ._ignore import Rule
from ._links import inner_text, read_link, stays_inside
from ._record import Record
from ._selection import LeftOut, Scope, Verdict, left_out_text, top_scope
from ._settle import Disks
from ._windows import check_line_endings, mode_of, with_slashes

type LocalPath = str | os.PathLike[str]
# A mapping leads from the local path to the path in the task's directory.
type Files = LocalPath | Iterable[LocalPath] | Mapping[Any, LocalPath]
# A local path and its destination.
type Source = tuple[str, str]

RESERVED = {"blanket.progress", "blanket.order"} | {
    f"blanket.{stream}.{kind}" for stream in ("stdout", "stderr") for kind in ("log", "hole")
}
# They often stay in a directory whose contents are ignored.
PLACEHOLDERS = (".gitignore", ".gitkeep")
# Each commit takes room in the spec, which must still fit with a hundred single files.
UPLOADS_PER_STATE_MAX = 10
PART_BYTES = 1 << 20
# A task's limit. Each list of times counts as one.
UPLOADS_MAX = 100
# For parts, lists of times and single files. The rest are for an executor's own uploads.
SOURCE_UPLOADS = 70
# Of one tree. Half of them are for large files, so most large trees have about 32.
PARTS_MAX = 64
# As in the CLI, so that a retry from there sees the same files.
SINGLE_INCLUDES_MAX = 16


@dataclass
class Entry:
    path: str
    seen: os.stat_result
    target: str = ""
    # Of a file, once its upload has been hashed.
    sha256: str = ""
    # Of a file, the mode that it has on the node.
    file_mode: int = 0
    # The absolute path of a file that is not below the root.
    source: str = ""

    @property
    def mode(self) -> int:
        return self.file_mode or self.seen.st_mode

    @property
    def size(self) -> int:
        return self.seen.st_size if stat.S_ISREG(self.seen.st_mode) else 0

    @property
    def modified_at(self) -> int:
        """In Unix milliseconds."""
        return max(0, self.seen.st_mtime_ns // 1_000_000)


# The entries of each part of a tree.
type Split = list[list[Entry]]


@dataclass(frozen=True)
class Upload:
    path: str
    blob: Blob
    flags: Sequence[str] = ()
    # A single file has a time, and the last part of a tree has the list of the tree's times.
    modified_at: int | None = None
    times: Blob | None = None
    # The local file or directory, and what was sent of it. The root's entry has an empty path.
    local: str = ""
    entries: Sequence[Entry] = ()
    # What the rules left out of a tree, and no other upload sends.
    left_out: Sequence[LeftOut] = ()
    # The commit that it came from.
    git: Json | None = None

    @property
    def is_dated(self) -> bool:
        return self.modified_at is not None or self.times is not None

    def undated(self) -> Upload:
        return replace(self, modified_at=None, times=None)

    def to_json(self, keeps_git: bool = True) -> Json:
        fields: Json = {"path": self.path, "sha256": self.blob.sha256}
        if self.modified_at is not None:
            fields["modifiedAt"] = self.modified_at
        if self.times:
            fields["times"] = self.times.sha256
        if self.git and keeps_git:
            fields["git"] = self.git
        return fields | dict.fromkeys(self.flags, True)


def sources_of(files: Files) -> list[Source]:
    if isinstance(files, Mapping):
        return [
            (os.fspath(local), posixpath.normpath(with_slashes(path)))
            for local, path in files.items()
        ]
    paths = [files] if isinstance(files, str | os.PathLike) else files
    names = [(os.fspath(path), Path(path).name) for path in paths]
    return [(local, "." if name in ("", "..") else name) for local, name in names]


def uploads_of(
    dated: Sequence[Source],
    rules: Sequence[Rule] = (),
    undated: Sequence[Source] = (),
    gitignore: bool | None = None,
    current: str = ".",
    find_declared: Callable[[], Declared] = Declared,
    command: str = "",
) -> list[Upload]:
    """`undated` are modules, which need their built files. `current` is the user's directory."""
    sources = [*dated, *undated]
    trees = [source for source in sources if os.path.isdir(source[0])]
    singles = [_file_upload(*source) for source in sources if source not in trees]
    declared = find_declared() if any(tree in dated for tree in trees) else Declared()
    scans = []
    for root, path in trees:
        taken = {Path(other) for _, other in sources}
        follows_git = gitignore if (root, path) in dated else False
        scan = Scan(root, path, taken, follows_git, current, declared)
        scan.run(rules)
        scans.append(scan)
    # Each tree also has a list of times.
    room = SOURCE_UPLOADS - len(singles) - len(trees)
    parts = []
    for scan, split in zip(scans, _split_all([one.entries for one in scans], room), strict=True):
        *first, last = _tree_uploads(scan.root, scan.destination, scan.entries, split)
        parts += [*first, replace(last, left_out=scan.unsent())]
    named = set(dated)
    regular = [
        (
            os.path.normpath(os.path.join(upload.local, entry.path)),
            posixpath.normpath(posixpath.join(upload.path, entry.path)),
            entry.file_mode,
        )
        for upload in parts + singles
        for entry in upload.entries
        if entry.file_mode and (upload.local, upload.path) in named
    ]
    check_line_endings(regular, command)
    # The later upload wins, so a single file overrides the same path in a directory.
    uploads = _with_commits(parts + singles)
    return [one if (one.local, one.path) in named else one.undated() for one in uploads]


def _with_commits(uploads: list[Upload]) -> Iterator[Upload]:
    """Only the last part of a tree knows its local path, and one part is enough."""
    sources = [
        (one.local, [entry.path for entry in one.entries if not stat.S_ISDIR(entry.seen.st_mode)])
        for one in uploads
        if one.local
    ]
    states = iter(git_states(sources))
    counts: Counter[str] = Counter()
    for upload in uploads:
        git = next(states) if upload.local else None
        counts[str(git)] += 1
        yield replace(upload, git=git) if counts[str(git)] <= UPLOADS_PER_STATE_MAX else upload


def bundle(directory: str, files: Mapping[str, str]) -> list[Upload]:
    """Local files by their path in `directory`: an upload each if they are few, or one tar file."""
    ordered = sorted(files.items())
    if len(files) <= SINGLE_INCLUDES_MAX:
        return [_file_upload(local, f"{directory}/{path}").undated() for path, local in ordered]
    entries = []
    for path, local in ordered:
        seen = os.stat(local)
        source = os.path.abspath(local)
        entries.append(Entry(path, seen, file_mode=mode_of(local, seen), source=source))
    return [Upload(directory, blob_of(partial(_pack, "", entries)), ["unpack"])]


def warnings_of(uploads: Sequence[Upload]) -> Iterator[str]:
    left_out = [
        LeftOut(posixpath.join(with_slashes(upload.local), path).removeprefix("./"), cause)
        for upload in uploads
        for path, cause in upload.left_out
    ]
    if names := left_out_text(left_out):
        yield f"not sending {names}; to send a path, name it in files=."
    yield from _earlier_results(uploads)


def _earlier_results(uploads: Iterable[Upload]) -> Iterator[str]:
    """A warning for each tree that takes along files from a directory with a task's log."""
    for upload in uploads:
        parents = {posixpath.dirname(entry.path) for entry in upload.entries if entry.file_mode}
        holders = [Path(upload.local, parent) for parent in sorted(parents) if parent]
        holders = [one for one in holders if os.path.lexists(one / "blanket.stdout.log")]
        if holders:
            more = f" and {len(holders) - 1} more" if len(holders) > 1 else ""
            yield (
                f"sending the results of earlier downloads in {holders[0]}{more}; "
                f"to leave them out, add a pattern to {Path(upload.local, '.blanketignore')}."
            )


def _tree_uploads(root: str, path: str, entries: list[Entry], split: Split) -> list[Upload]:
    disks = Disks()
    *parts, last = (
        Upload(path, _part_blob(os.path.realpath(root), part, disks), ["unpack"]) for part in split
    )
    entries = [Entry("", os.stat(root)), *entries]
    records = (
        b"%d.%03d %s\0" % (*divmod(entry.modified_at, 1000), os.fsencode(entry.path))
        for entry in entries
    )
    times = gzip.compress(b"".join(records), compresslevel=6, mtime=0)
    return [*parts, replace(last, times=blob_of(lambda: [times]), local=root, entries=entries)]


def _part_blob(root: str, entries: list[Entry], disks: Disks) -> Blob:
    """Also gives each file's entry its hash."""
    read = partial(_pack, root, entries)
    files = [entry for entry in entries if stat.S_ISREG(entry.seen.st_mode)]

    def measure() -> str:
        blob = blob_of(read)
        return " ".join([blob.sha256, str(blob.size), *(entry.sha256 for entry in files)])

    headers = [(entry.path, entry.mode, entry.target) for entry in entries]
    # Another version of `tarfile` may write the same headers differently.
    layout = [sys.version_info, tarfile.ENCODING, headers]
    seen = {os.path.join(root, entry.path): entry.seen for entry in files}
    sha256, size, *hashes = cached(layout, seen, measure, disks).split()
    for entry, known in zip(files, hashes, strict=True):
        entry.sha256 = known
    return Blob(sha256, int(size), read)


def _file_upload(local: str, path: str) -> Upload:
    seen = os.stat(local)
    if not stat.S_ISREG(seen.st_mode):
        raise BlanketError(f"cannot upload {local}: it is not a regular file.", "UPLOAD_INVALID")
    mode = mode_of(local, seen)
    flags = {"executable": mode & 0o100, "private": not mode & 0o044}
    absolute = os.path.abspath(local)
    read = partial(read_unchanged, absolute, seen)
    sha256 = cached("file", {absolute: seen}, lambda: blob_of(read).sha256, Disks())
    blob = Blob(sha256, seen.st_size, read)
    entry = Entry("", seen, sha256=blob.sha256, file_mode=mode)
    set_flags = [flag for flag, is_set in flags.items() if is_set]
    return Upload(path, blob, set_flags, entry.modified_at, local=local, entries=[entry])


@dataclass
class Scan:
    root: str
    destination: str
    # The destinations of all sources. Each one takes the place of a link.
    taken: Container[Path] = ()
    gitignore: bool | None = None
    current: str = "."
    declared: Declared = field(default_factory=Declared)
    left_out: list[LeftOut] = field(default_factory=list)
    entries: list[Entry] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    def run(self, rules: Sequence[Rule]) -> list[Entry]:
        real = Path(self.root).resolve()
        is_current = not self.root.strip("./\\") or real == Path(os.path.realpath(self.current))
        gitignore = False if real.name == ".git" else self.gitignore
        self._directory("", top_scope(gitignore, is_current, rules), "sent")
        # Without the links that are left out, the others can lead elsewhere.
        links = {entry.path: entry.target for entry in self.entries if entry.target}
        for path, text in links.items():
            if not stays_inside(real, path, text, links.get):
                self._refuse_link(path, text)
        if self.problems:
            more = f" and {len(self.problems) - 10} more" if len(self.problems) > 10 else ""
            raise BlanketError(
                f"cannot upload {', '.join(self.problems[:10])}{more}; "
                f"fix that, or add a pattern to {Path(self.root, '.blanketignore')}.",
                "UPLOAD_INVALID",
            )
        return self.entries

    def unsent(self) -> list[LeftOut]:
        """What no other upload sends. Refuses a directory of which Git has left nothing."""
        unsent = [
            one for one in self.left_out if Path(self.destination, one.path) not in self.taken
        ]
        ignored = [one for one in unsent if one.cause == "ignored"]
        has_work = any(
            not stat.S_ISDIR(entry.mode) and posixpath.basename(entry.path) not in PLACEHOLDERS
            for entry in self.entries
        )
        if ignored and not has_work and unsent == self.left_out and self.gitignore is None:
            raise BlanketError(
                f"git ignores every file in {self.root} ({left_out_text(ignored)}); "
                "send them with gitignore=False, or name some in files=.",
                "UPLOAD_INVALID",
            )
        return unsent

    @cached_property
    def _record(self) -> Record:
        return Record(Path(self.root))

    def _directory(self, prefix: str, outer: Scope, own: Verdict) -> None:
        directory = Path(self.root, prefix)
        listed = sorted(os.scandir(directory), key=lambda found: found.name)
        scope = outer.enter(directory, prefix, any(one.name == ".git" for one in listed), own)
        for found in listed:
            path = prefix + found.name
            try:
                marked = f"{path}/" if found.is_dir(follow_symlinks=False) else path
                verdict = scope.judge(marked)
                if not self._leaves_out(marked, scope, verdict):
                    self._entry(path, found.path, scope, verdict)
            except OSError as error:
                self.problems.append(f"{found.path} ({error.strerror or error})")

    def _leaves_out(self, path: str, scope: Scope, verdict: Verdict) -> bool:
        """Git cannot hold back results in place or declared paths, or a trainer would start over."""
        if verdict in ("sent", "wanted"):
            return False
        # Every download replaces these.
        if self.destination == "." and path.lower() in RESERVED:
            return True
        if verdict == "ignored" and (
            is_declared(self.declared.patterns, posixpath.join(self.destination, path))
            or self._record.has_result(path)
            or (path.endswith("/") and scope.has_wanted_in(path))
        ):
            return False
        self.left_out.append(LeftOut(path, verdict))
        return True

    def _entry(self, path: str, local: str, scope: Scope, verdict: Verdict) -> None:
        seen = os.lstat(local)
        if self.destination == "." and path.lower() in RESERVED:
            log.warning("leaving out %s, because Blanket uses that name", local)
        elif posixpath.join(self.destination, path).removeprefix("./") in self.declared.data_paths:
            shown = os.path.normpath(local)
            log.warning("leaving out %s, because the task has a data set at that path", shown)
        elif stat.S_ISDIR(seen.st_mode):
            entries, problems = len(self.entries), len(self.problems)
            self.entries.append(Entry(path, seen))
            left_out = len(self.left_out)
            self._directory(f"{path}/", scope, verdict)
            is_empty = len(self.entries) == entries + 1
            if is_empty and any(one.cause == "ignored" for one in self.left_out[left_out:]):
                # As in Git, a directory of nothing but ignored files is ignored itself.
                self.entries.pop()
                self.left_out[left_out:] = [LeftOut(f"{path}/", "ignored")]
            if len(self.problems) > problems and Path(local, "pyvenv.cfg").exists():
                del self.entries[entries:], self.problems[problems:]
                log.warning("leaving out %s, because a virtual environment cannot move", local)
        elif stat.S_ISLNK(seen.st_mode):
            if Path(self.destination, path) not in self.taken:
                self._link(path, seen)
        elif stat.S_ISREG(seen.st_mode):
            self.entries.append(Entry(path, seen, file_mode=mode_of(local, seen)))
        else:
            raise OSError("a socket, pipe or device")

    def _link(self, path: str, seen: os.stat_result) -> None:
        written = read_link(Path(self.root, path)) or ""
        real = Path(self.root).resolve()
        # An absolute link may spell the root either way.
        given = Path(os.path.abspath(self.root)) if os.path.isabs(written) else real
        text = inner_text(real, path, written) or inner_text(given, path, written)
        if text and stays_inside(real, path, text, lambda other: read_link(real / other)):
            self.entries.append(Entry(path, seen, text))
        else:
            self._refuse_link(path, written)

    def _refuse_link(self, path: str, text: str) -> None:
        local = os.path.join(self.root, path)
        advice = ""
        if os.path.exists(local):
            place = Path(self.destination, path).as_posix()
            files = {self.root: self.destination, os.path.normpath(local): place}
            is_plain = sources_of(list(files)) == list(files.items())
            advice = f"; files={json.dumps(list(files) if is_plain else files)} sends its content"
        self.problems.append(f"{local} (a link to {text}, outside the directory{advice})")


def _split_all(trees: list[list[Entry]], room: int) -> list[Split]:
    """Each tree's parts depend only on its content. Without room, the smallest trees get fewer."""
    splits = [_split(entries, PARTS_MAX) for entries in trees]
    for index in sorted(range(len(trees)), key=lambda at: sum(entry.size for entry in trees[at])):
        excess = sum(map(len, splits)) - room
        if excess > 0:
            splits[index] = _split(trees[index], len(splits[index]) - excess)
    return splits


def _split(entries: list[Entry], parts_max: int) -> Split:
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
    """A tar file without times and owners, so that equal content has an equal hash.

    If you change these bytes, raise the version of the hash cache.
    """
    for entry in entries:
        mode = entry.mode
        closed = (0 if mode & 0o040 else 0o070) | (0 if mode & 0o004 else 0o007)
        header = tarfile.TarInfo(entry.path)
        header.mode = (0o755 if mode & 0o100 else 0o644) & ~closed
        header.size, header.linkname = entry.size, entry.target
        if not stat.S_ISREG(mode):
            header.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
        yield header.tobuf(tarfile.GNU_FORMAT)
        if header.isfile():
            digest = hashlib.sha256()
            for chunk in read_unchanged(entry.source or os.path.join(root, entry.path), entry.seen):
                if not entry.sha256:
                    digest.update(chunk)
                yield chunk
            entry.sha256 = entry.sha256 or digest.hexdigest()
            yield bytes(-entry.size % tarfile.BLOCKSIZE)
    yield bytes(2 * tarfile.BLOCKSIZE)
