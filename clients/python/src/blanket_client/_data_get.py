"""Saves a version of a data set. It follows no link below the directory."""

import gzip
import hashlib
import json
import os
import re
import shutil
import stat
import sys
import uuid
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from ._connection import Node
from ._data_put import STAGING_PREFIX, STALLED_SECONDS, route_of
from ._download import NOT_ON_WINDOWS
from ._errors import BlanketError, Json
from ._http import CHUNK_BYTES, Cluster, Response, request, unreachable, with_query

# They must fit in a URL.
RANGES_MAX = 400


class File(NamedTuple):
    sha256: str
    size: int
    is_executable: bool
    is_directory: bool
    local: Path


def save_version(cluster: Cluster, version: Json, directory: Path, force: bool) -> None:
    route = route_of(f"{version['name']}@{version['version']}")
    text = gzip.decompress(cluster.read(f"{route}/manifest"))
    if hashlib.sha256(text).hexdigest() != version["digest"]:
        raise BlanketError("the list of the files arrived damaged; try again.", "DOWNLOAD_FAILED")
    files = [_parse(line, directory) for line in text.decode().split("\n")[1:-1]]
    # No manifest can name its own digest.
    staging = directory / f"{STAGING_PREFIX}{version['digest'][:24]}"
    try:
        with _turn_in(directory):
            download = Download(files, directory, staging, force)
            while download.missing:
                cluster.through(partial(download.receive, route))
            download.finish()
    except OSError as error:
        raise _cannot_save(error.filename or directory, error.strerror) from error


@contextmanager
def _turn_in(directory: Path) -> Iterator[None]:
    """Each rank of a training may ask for the same files. Some file systems have no such lock."""
    directory.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        if sys.platform != "win32":
            import fcntl

            handle = os.open(directory, os.O_RDONLY)
            stack.callback(os.close, handle)
            with suppress(OSError):
                fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def _set_executable(path: Path, is_on: bool) -> None:
    mode = path.stat().st_mode
    path.chmod(mode | (mode & 0o444) >> 2 if is_on else mode & ~0o111)


def _parse(line: str, directory: Path) -> File:
    sha256, size, mode, quoted = line.split(" ", 3)
    path = json.loads(quoted)
    text = re.sub("\0([89a-f][0-9a-f])", lambda match: chr(0xDC00 + int(match[1], 16)), path)
    names = text.removesuffix("/").split("/")
    is_refused = os.name == "nt" and any(map(NOT_ON_WINDOWS.search, names))
    if is_refused or not re.fullmatch("[0-9a-f]{64}", sha256) or {"", ".", ".."} & set(names):
        raise _cannot_save(path, "no file can have that name here")
    return File(sha256, int(size), mode == "755", path.endswith("/"), directory.joinpath(*names))


def _cannot_save(path: object, why: object) -> BlanketError:
    return BlanketError(f"cannot save {path}: {why}.", "DOWNLOAD_FAILED", {"path": str(path)})


def _hash_of(path: Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _look_at(path: Path) -> os.stat_result | None:
    with suppress(FileNotFoundError, NotADirectoryError):
        return path.lstat()
    return None


class Download:
    """Each content arrives once, in `staging`, and gets its names when its hash is right."""

    def __init__(self, files: list[File], directory: Path, staging: Path, force: bool) -> None:
        self._files, self._staging = files, staging
        # Only this call's. Another program may be saving there too.
        self._own = staging / uuid.uuid4().hex
        self._obstacles: set[Path] = set()
        self._with_other_mode: list[File] = []
        self._received = 0
        # The indexes of the files that have to be written, by their content.
        self.missing: dict[str, list[int]] = defaultdict(list)
        folders = self._survey(directory)
        if self._obstacles and not force:
            why = "something else has that name; choose another directory, or pass force=True"
            raise _cannot_save(min(self._obstacles), why)
        if staging.is_symlink():
            staging.unlink()
        staging.mkdir(parents=True, exist_ok=True)
        for folder in sorted(folders):
            if folder in self._obstacles:
                folder.unlink()
            folder.mkdir(exist_ok=True)
        empty = hashlib.sha256().hexdigest()
        if empty in self.missing:
            self._own.touch()
            self._place(empty)

    def _survey(self, directory: Path) -> Iterable[Path]:
        """Writes nothing. Returns the directories that the files need."""
        is_there: dict[Path, bool] = {}

        def has_folder(path: Path) -> bool:
            if path != directory and path not in is_there:
                seen = _look_at(path) if has_folder(path.parent) else None
                is_there[path] = seen is not None and stat.S_ISDIR(seen.st_mode)
                if seen is not None and not is_there[path]:
                    self._obstacles.add(path)
            return is_there.get(path, True)

        for index, file in enumerate(self._files):
            if file.is_directory:
                has_folder(file.local)
            elif not (has_folder(file.local.parent) and self._has(file)):
                self.missing[file.sha256].append(index)
        return is_there

    def _has(self, file: File) -> bool:
        if (seen := _look_at(file.local)) is None:
            return False
        if stat.S_ISDIR(seen.st_mode):
            raise _cannot_save(file.local, "a directory has that name; move it away")
        is_alike = stat.S_ISREG(seen.st_mode) and seen.st_size == file.size
        if is_alike and _hash_of(file.local) == file.sha256:
            if bool(seen.st_mode & 0o100) != file.is_executable:
                self._with_other_mode.append(file)
            return True
        self._obstacles.add(file.local)
        return False

    def receive(self, route: str, node: Node) -> None:
        """Asks for the first missing files. The response may have only some of them."""
        ranges: list[list[int]] = []
        for index, *_ in self.missing.values():
            if ranges and ranges[-1][1] == index:
                ranges[-1][1] += 1
            elif len(ranges) < RANGES_MAX:
                ranges.append([index, index + 1])
            else:
                break
        first = self._files[ranges[0][0]]
        held = _look_at(self._staging / first.sha256)
        # At least one byte is asked for, because a frame completes the file.
        offset = min(held.st_size, first.size - 1) if held else 0
        query = {"ranges": [f"{start}-{end}" for start, end in ranges], "offset": offset}
        path, before = with_query(f"{route}/content", query), self._received
        try:
            with request(node, "GET", path, timeout=STALLED_SECONDS) as response:
                while header := response.readline():
                    self._store(node, header, response)
            if self._received == before:
                raise unreachable(node, f"it does not send {first.local}")
        except BlanketError as error:
            error.details["position"] = self._received
            raise

    def _store(self, node: Node, header: bytes, response: Response) -> None:
        frame = re.fullmatch(r"(\w{64}) (\d+) (\d+)\n", header.decode(errors="replace"))
        if frame is None or frame[1] not in self.missing:
            raise unreachable(node, "its response has a file that was not asked for")
        sha256, offset, left = frame[1], int(frame[2]), int(frame[3])
        with open(self._open(sha256), "wb") as staged:
            staged.seek(offset)
            while left > 0:
                if not (chunk := response.read(min(left, CHUNK_BYTES))):
                    raise unreachable(node, "its response ended within a file")
                left -= staged.write(chunk)
                self._received += len(chunk)
            staged.truncate()
        (self._staging / sha256).replace(self._own)
        if _hash_of(self._own) == sha256:
            self._place(sha256)
            return
        self._own.unlink()
        # Otherwise the beginning may have been damaged here, and the next request gets all of it.
        if offset == 0:
            path = self._files[self.missing[sha256][0]].local
            raise BlanketError(f"{path} arrived with another hash.", "DATA_DAMAGED")

    def _open(self, sha256: str) -> int:
        flags = getattr(os, "O_NOFOLLOW", 0) | getattr(os, "O_BINARY", 0)
        return os.open(self._staging / sha256, os.O_CREAT | os.O_WRONLY | flags, 0o666)

    def _place(self, sha256: str) -> None:
        """The last file with this content gets the staged one, and the others a copy."""
        staged, copy = self._own, self._own.with_suffix(".copy")
        indexes = self.missing.pop(sha256)
        for index in indexes:
            file = self._files[index]
            ready = staged if index == indexes[-1] else shutil.copyfile(staged, copy)
            if file.is_executable:
                _set_executable(ready, True)
            # On Windows and macOS, `A` and `a` are one file.
            if file.local not in self._obstacles and _look_at(file.local):
                raise _cannot_save(file.local, "another file has taken that name")
            ready.replace(file.local)

    def finish(self) -> None:
        for file in self._with_other_mode:
            _set_executable(file.local, file.is_executable)
        shutil.rmtree(self._staging)
