"""Unpacks a task's directory. It follows no link, and deletes nothing."""

import filecmp
import gzip
import itertools
import json
import os
import shutil
import tarfile
import uuid
import zlib
from collections.abc import Container
from pathlib import Path
from typing import IO, Any, cast

from ._errors import BlanketError, Json, log
from ._http import CHUNK_BYTES
from ._uploads import inner_target


def unpack(stream: Any, directory: Path, folders: Container[str] | None = None) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    root, end = directory.resolve(), 0
    try:
        with (
            gzip.GzipFile(fileobj=stream, mode="rb") as plain,
            tarfile.open(fileobj=plain, mode="r|", ignore_zeros=True) as tar,
        ):
            for member in tar:
                content = cast(IO[bytes], tar.extractfile(member) if member.isfile() else None)
                # The node lists what it left out after the end-of-archive marker.
                if member.offset > end and member.name == "blanket.omitted.json":
                    _report(json.load(content))
                elif folders is None or member.name.partition("/")[0] in folders:
                    _extract(root, member, content)
                end = tar.offset
    except (EOFError, tarfile.TarError, gzip.BadGzipFile, zlib.error) as error:
        raise BlanketError(f"the download is damaged: {error}", "DOWNLOAD_FAILED") from error


def _extract(root: Path, member: tarfile.TarInfo, content: IO[bytes]) -> None:
    name = Path(member.name)
    target = member.issym() and inner_target(root, member.name, member.linkname)
    is_inside = name.parts and not name.is_absolute() and ".." not in name.parts
    if not is_inside or not (member.isfile() or member.isdir() or target):
        message = f"the download has an entry that is not safe to unpack: {member.name!r}"
        raise BlanketError(message, "DOWNLOAD_FAILED")
    for depth in range(1, len(name.parts)):
        make_directory(root.joinpath(*name.parts[:depth]))
    path, mode = root / name, member.mode & 0o777
    if member.isdir():
        make_directory(path, mode | 0o700)
    elif not target:
        write_file(path, mode, content)
    elif not path.is_symlink() or os.readlink(path) != target:
        _set_aside(path)
        path.symlink_to(target)


def make_directory(path: Path, mode: int = 0o777) -> Path:
    if path.is_symlink() or not path.is_dir():
        _set_aside(path)
        path.mkdir(mode)
    return path


def write_file(path: Path, mode: int, content: IO[bytes]) -> None:
    partial = path.with_name(f".blanket-{uuid.uuid4().hex}")
    try:
        with open(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as file:
            shutil.copyfileobj(content, file, CHUNK_BYTES)
        if path.is_symlink() or not (path.is_file() and filecmp.cmp(path, partial, shallow=False)):
            _set_aside(path)
        partial.replace(path)
    finally:
        partial.unlink(missing_ok=True)


def _set_aside(path: Path) -> None:
    if os.path.lexists(path):
        names = (f"{path}.~{number}~" for number in itertools.count(1))
        kept = path.rename(next(name for name in names if not os.path.lexists(name)))
        log.warning("kept the earlier %s as %s", path, kept.name)


def _report(omissions: Json) -> None:
    named = "; ".join(f"{one['path']}: {one['reason']}" for one in omissions["named"])
    message = f"the download lacks {omissions['count']} of the task's files ({named})"
    if omissions["lost"]:
        raise BlanketError(message, "DOWNLOAD_FAILED", omissions)
    log.warning("%s", message)
