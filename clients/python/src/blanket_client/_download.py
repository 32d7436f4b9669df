"""Unpacks a task's directory beside the user's files, and merges it only once it is complete."""

import base64
import errno
import gzip
import io
import itertools
import json
import os
import re
import shutil
import tarfile
import time
import uuid
import zlib
from collections import Counter
from collections.abc import Container, Iterable, Sequence
from contextlib import suppress
from decimal import Decimal
from functools import partial
from pathlib import Path
from typing import IO, Any, cast

from ._errors import BlanketError, Json, log
from ._exclude import (
    ENVIRONMENT,
    EXCLUDED,
    PARTS_AT_TOP,
    PROTECTED,
    fits_in_request,
    in_each_folder,
    is_environment,
    is_excludable,
    outermost_match,
    size_of,
    size_text,
)
from ._http import CHUNK_BYTES, Cluster
from ._links import inner_text, names_of, read_link, stays_inside
from ._merge import Download, Merge, replace
from ._resume import fetch_tarball

# The block size of common file systems. A smaller hole would save nothing.
ZEROS = bytes(4096)
# A header has one of these if its entry has no time.
UNDATED_SECONDS = (0, 315_532_800)
NAMED_MAX = 20
# GIT~1 is the short name of .git.
NOT_ON_WINDOWS = re.compile(
    r'[\\:<>"|?*\x00-\x1f]|[. ]\Z|\A(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9¹²³]|GIT~\d) *(\.|\Z)',
    re.IGNORECASE,
)
CONFLICT = "another entry has the same name, or the name of one of its directories"
NAME_PROBLEMS = {
    errno.EEXIST: CONFLICT,
    errno.ENOTDIR: CONFLICT,
    errno.EISDIR: CONFLICT,
    errno.ENAMETOOLONG: "the name is too long for this file system",
    errno.EILSEQ: "this file system does not accept the name",
    errno.EINVAL: "this file system does not accept the name",
}
WINDOWS_LACKS_PRIVILEGE = 1314
# The checksum comes last, so damage can also show as a number or JSON that does not parse.
DAMAGE = (EOFError, ValueError, tarfile.TarError, gzip.BadGzipFile, zlib.error)


def download_tarball(
    cluster: Cluster,
    id: str,
    root: Path,
    download: Download,
    folders: Container[str] | None = None,
    item: int | None = None,
    archive: str | None = None,
) -> Json:
    """Merges a task's directory into `root`. Returns what was left out.

    `archive` is the tarball in base64, if it has arrived with those of other members.
    """
    path = f"/task/{id}/archive.tar.gz"
    exclude = [one if folders is None else in_each_folder(one) for one in download.exclude]
    use = partial(unpack, merge=Merge(root, download), folders=folders, exclude=exclude)
    if archive is not None:
        return use(io.BytesIO(base64.b64decode(archive)))
    return fetch_tarball(cluster, path, archive_options(download, exclude) | {"item": item}, use)


def archive_options(download: Download, exclude: Sequence[str]) -> Json:
    options: Json = {"changed": True} if download.is_partial else {}
    # The patterns for a pack are longer than the user's. `unpack` applies them in any case.
    if (exclude or download.is_source) and fits_in_request(exclude):
        options |= {"exclude": list(exclude), "environments": not download.is_source}
    return options


def unpack(
    stream: Any,
    merge: Merge,
    folders: Container[str] | None = None,
    is_windows: bool = os.name == "nt",
    exclude: Sequence[str] = (),
) -> Json:
    """Returns what was left out. `folders` selects the items of a pack."""
    stage = Stage(merge, folders, is_windows)
    stage.root.mkdir(parents=True)
    try:
        stage.read(stream, exclude)
        stage.drop_environments()
        stage.make_links()
        stage.finish()
        merge.is_partial |= stage.omissions["lost"] > 0
        merge.run(stage.root)
    except DAMAGE as error:
        raise BlanketError(f"the download is damaged: {error}", "DOWNLOAD_FAILED") from error
    finally:
        shutil.rmtree(stage.root, ignore_errors=True)
    return stage.omissions


class Stage:
    """A new directory. It gets its links last, so that nothing is written through one."""

    def __init__(self, merge: Merge, folders: Container[str] | None, is_windows: bool) -> None:
        self.root = _temporary_name(merge.root)
        self.omissions: Json = {"count": 0, "lost": 0, "named": []}
        self._merge, self._folders, self._is_windows = merge, folders, is_windows
        self._links: dict[str, str] = {}
        self._directories: list[str] = []
        self._times: dict[str, int | None] = {}

    def read(self, stream: Any, exclude: Sequence[str]) -> None:
        # The node sends what is excluded if the patterns did not fit into the request.
        excluded: Counter[str] = Counter()
        end = 0
        with (
            gzip.GzipFile(fileobj=stream, mode="rb") as plain,
            tarfile.open(fileobj=plain, mode="r|", ignore_zeros=True) as tar,
        ):
            for member in tar:
                content = cast(IO[bytes], tar.extractfile(member) if member.isfile() else None)
                # The node lists what it left out after the end-of-archive marker.
                if member.offset > end and member.name == "blanket.omitted.json":
                    self.omissions = _sum([self.omissions, json.load(content)])
                elif self._folders is None or member.name.partition("/")[0] in self._folders:
                    if match := outermost_match(exclude, member.name, member.isdir()):
                        excluded[match] += member.size
                    elif problem := _problem_of(member, self._is_windows):
                        self._omit(member.name, problem)
                    else:
                        self._add("/".join(names_of(member.name)), member, content)
                end = tar.offset
        for name, size in excluded.items():
            self._omit(name, f"{EXCLUDED} ({size_text(size)})", False)

    def drop_environments(self) -> None:
        """An environment's scripts contain its path, so any part of it would break the user's."""
        at_top = is_environment(self.root) and self._why_unwanted(".")
        dropped: set[str] = set()
        for name in sorted(filter(is_excludable, self._times)):
            path = self.root / name
            if _is_within(name, dropped):
                continue
            if why := (name in PARTS_AT_TOP and at_top) or self._why_unwanted(name):
                dropped.add(name)
                reason = f"{why} ({size_text(size_of(path))})"
                if path.is_dir():
                    self._omit(f"{name}/", reason, False)
                    shutil.rmtree(path)
                else:
                    self._omit(name, reason, False)
                    path.unlink(missing_ok=True)
            elif path.is_dir() and is_environment(path):
                self._merge.environments[self._merge.root / name] = size_of(path)
        self._links = {one: to for one, to in self._links.items() if not _is_within(one, dropped)}
        self._directories = [one for one in self._directories if not _is_within(one, dropped)]

    def _why_unwanted(self, name: str) -> str | None:
        if is_environment(self._merge.root / name):
            return PROTECTED
        return ENVIRONMENT if self._merge.is_source and is_environment(self.root / name) else None

    def _add(self, name: str, member: tarfile.TarInfo, content: IO[bytes]) -> None:
        path, mode = self.root / name, member.mode & 0o777
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            if member.isdir():
                path.mkdir(mode | 0o700, exist_ok=True)
                self._directories.append(name)
            elif member.issym():
                self._links[name] = member.linkname
            else:
                _write(path, mode, content)
                if not self._merge.admit(name, path, _time_of(member)):
                    return path.unlink()
            self._times[name] = _time_of(member)
        except OSError as error:
            self._omit_for(name, error)

    def make_links(self) -> None:
        made = {}
        for name, text in self._links.items():
            path = self.root / name
            try:
                if inner_text(self.root, name, text) != text:
                    self._omit(name, f"it is a link to {text}, outside the directory")
                    continue
                is_for_directory = self._is_windows and (path.parent / text).is_dir()
                os.symlink(text.replace("/", os.sep), path, is_for_directory)
                # Wine reports success, and creates nothing.
                if not os.path.lexists(path):
                    raise OSError(errno.EPERM, "no link was created")
                if self._merge.admit(name, path, self._times[name]):
                    made[name] = text
                else:
                    path.unlink()
            except OSError as error:
                self._omit_for(name, error)
        # Removing a link can change where the others lead.
        while outer := [name for name, text in made.items() if not self._is_inner(name, text)]:
            for name in outer:
                (self.root / name).unlink()
                self._omit_link(name, f"it is a link to {made.pop(name)}, outside the directory")

    def _is_inner(self, name: str, text: str) -> bool:
        """Judges by the links that the directory will have after the merge."""
        top = "" if self._folders is None else name.partition("/")[0] + "/"

        def link_at(path: str) -> str | None:
            new = self.root / top / path
            is_new = os.path.lexists(new) and not self._merge.is_conflict(new, top + path)
            return read_link(new if is_new else self._merge.root / top / path)

        return stays_inside(self._merge.root / top, name.removeprefix(top) or name, text, link_at)

    def finish(self) -> None:
        for name in reversed(self._directories):
            if not self._merge.admit(name, self.root / name):
                # It stays if the task has written into it.
                with suppress(OSError):
                    (self.root / name).rmdir()
        try:
            self._set_times()
        except OSError as error:
            # Network shares and FAT disks may refuse.
            if error.errno not in (errno.EPERM, errno.EACCES, errno.ENOTSUP, errno.ENOSYS):
                raise
            reason = "this file system does not let this user set them"
            self._omit("the modification times", reason, False)

    def _set_times(self) -> None:
        # A file system's clock ticks coarsely, and that of a file server may be behind.
        os.utime(self.root)
        now = min(time.time_ns(), self.root.stat().st_mtime_ns) // 1_000_000
        times = {name: now if at is None else at for name, at in self._times.items()}
        moved = backdated(times.values(), int(min(now, self._merge.latest)) - 1)
        can_date_links = os.utime in os.supports_follow_symlinks
        for name, at in times.items():
            path, ns = self.root / name, moved.get(at, at) * 1_000_000
            if os.path.lexists(path) and (can_date_links or name not in self._links):
                os.utime(path, ns=(ns, ns), follow_symlinks=not can_date_links)

    def _omit_for(self, name: str, error: OSError) -> None:
        is_refused = (
            error.errno == errno.EPERM or getattr(error, "winerror", 0) == WINDOWS_LACKS_PRIVILEGE
        )
        if is_refused and name in self._links:
            self._omit_link(name, f"it is a link to {self._links[name]}, and none can be made")
        elif error.errno in NAME_PROBLEMS:
            self._omit(name, NAME_PROBLEMS[error.errno])
        else:
            raise error

    def _omit_link(self, name: str, reason: str) -> None:
        """A virtual environment works only where it was made, with or without its links."""
        *above, top = Path(name).parents
        if Path(name).parts[0] in PARTS_AT_TOP:
            above.append(top)
        self._omit(name, reason, not any(is_environment(self.root / one) for one in above))

    def _omit(self, path: str, reason: str, is_loss: bool = True) -> None:
        self.omissions["count"] += 1
        self.omissions["lost"] += is_loss
        self.omissions["named"].append({"path": path, "reason": reason, "isLoss": is_loss})


def _is_within(name: str, paths: Container[str]) -> bool:
    while name and name not in paths:
        name = name.rpartition("/")[0]
    return bool(name)


def _problem_of(member: tarfile.TarInfo, is_windows: bool) -> str | None:
    names = names_of(member.name)
    if not names or member.name.startswith("/") or ".." in names or "\0" in member.name:
        return "the path leads outside the directory"
    if not (member.isfile() or member.isdir() or member.issym()):
        return "it is not a file, a directory or a link"
    # Windows resolves `..` after a name as text, even if that name is a link.
    target = itertools.dropwhile("..".__eq__, names_of(member.linkname))
    if is_windows and any(map(NOT_ON_WINDOWS.search, [*names, *target])):
        return "Windows does not accept the name" + (" or the target" if member.issym() else "")
    return None


def _time_of(member: tarfile.TarInfo) -> int | None:
    """In Unix milliseconds. `member.mtime` is a float, which could fall below the time."""
    exact = member.pax_headers.get("mtime", "")
    if re.fullmatch(r"-?\d{1,12}(\.\d*)?", exact):
        return max(0, int(Decimal(exact) * 1000))
    return None if exact or member.mtime in UNDATED_SECONDS else max(0, int(member.mtime) * 1000)


def backdated(times: Iterable[int], latest: int) -> dict[int, int]:
    """New values for the times after `latest`. They keep their order, because make decides by it."""
    moved: dict[int, int] = {}
    for at in sorted(set(times), reverse=True):
        if at <= latest - len(moved):
            break
        moved[at] = latest - len(moved)
    return moved


def _temporary_name(directory: Path) -> Path:
    return directory / f".blanket-{uuid.uuid4().hex[:16]}"


def _write(path: Path, mode: int, content: IO[bytes]) -> None:
    """Leaves out the blocks of zeros, so that a sparse file stays sparse."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as file:
        while chunk := content.read(CHUNK_BYTES):
            blocks = (chunk[at : at + len(ZEROS)] for at in range(0, len(chunk), len(ZEROS)))
            for is_hole, run in itertools.groupby(blocks, ZEROS.startswith):
                if is_hole:
                    file.seek(sum(map(len, run)), os.SEEK_CUR)
                else:
                    file.write(b"".join(run))
        file.truncate()


def save(path: Path, content: bytes) -> None:
    temporary = _temporary_name(path.parent)
    try:
        _write(temporary, 0o666, io.BytesIO(content))
        replace(temporary, path)
    finally:
        temporary.unlink(missing_ok=True)


def _sum(lists: Sequence[Json]) -> Json:
    counts: Json = {key: sum(one[key] for one in lists) for key in ("count", "lost")}
    return counts | {"named": [omission for one in lists for omission in one["named"]]}


def report(lists: Sequence[Json], conflicts: Sequence[str] = ()) -> None:
    """Raises if a result is missing or has another name, and warns of what else was left out."""
    omissions = _sum(lists)
    first = sorted(omissions["named"], key=lambda one: not one["isLoss"])[:NAMED_MAX]
    named = "; ".join(f"{one['path']}: {one['reason']}" for one in first)
    message = f"the download lacks {omissions['count']} of the task's files ({named})"
    problems = [f"conflict: {one}." for one in conflicts[:NAMED_MAX]]
    if len(conflicts) > NAMED_MAX:
        problems.append(f"There are {len(conflicts) - NAMED_MAX} more conflicts.")
    if conflicts:
        problems.append("Compare the versions, and keep the one you want.")
    if omissions["lost"]:
        problems.append(f"{message}; the rest was saved.")
        if any(one["isLoss"] and one.get("isLink") for one in first):
            advice = "have the task copy it, or exclude the link"
            problems.append(f"What a link leads to is still on the task's node: {advice}.")
    elif omissions["count"]:
        log.warning("%s", message)
    if problems:
        details = omissions | {"conflicts": list(conflicts)}
        raise BlanketError("\n".join(problems), "DOWNLOAD_FAILED", details)
