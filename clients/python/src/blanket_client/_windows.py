"""What differs if the caller is on Windows, while the nodes are on Linux."""

import os
import posixpath
import re
from codecs import BOM_UTF8
from contextlib import suppress
from pathlib import Path

from ._errors import BlanketError, log

# Enough for the first line of a script.
START_BYTES = 1024
NAMED_MAX = 3
# `bash go.sh` or `source go.sh`. Follows `client/uploads/line-endings.ts`.
SHELL_CALL = re.compile(
    r"""(?:^|[\n;&|("'])[ \t]*(?:(?:ba|da|z)?sh|source|\.) +(?:-\w+ +)*["']?([\w./-]+)"""
)
CONVERSION = re.compile(r"dos2unix|\\r")


def with_slashes(path: str | os.PathLike[str]) -> str:
    """A path as a node reads it."""
    return os.fspath(path).replace(os.sep, "/")


def mode_of(local: str, seen: os.stat_result) -> int:
    """The mode to send for a regular file. On Windows, its content says if it is a program."""
    if os.name == "nt" and _start_of(local).startswith((b"#!", b"\x7fELF")):
        return seen.st_mode | 0o111
    return seen.st_mode


def make_writable(path: Path) -> None:
    """Windows neither replaces nor removes a read-only file, and Git has many."""
    if os.name == "nt" and not path.is_symlink():
        with suppress(OSError):
            path.chmod(0o666)


def check_line_endings(files: list[tuple[str, str, int]], command: str) -> None:
    """Takes the local path, the destination and the mode of each regular file."""
    scripts = {path: place for path, place, mode in files if _is_windows_script(path, mode)}
    called = [] if CONVERSION.search(command) else SHELL_CALL.findall(command)
    places = set(map(posixpath.normpath, called))
    if refused := [path for path, place in scripts.items() if place in places]:
        raise BlanketError(_describe_crlf(refused), "UPLOAD_INVALID")
    if scripts:
        log.warning("%s", _describe_crlf(list(scripts)))


def _describe_crlf(paths: list[str]) -> str:
    more = f" and {len(paths) - NAMED_MAX} more" if len(paths) > NAMED_MAX else ""
    subject = f"{', '.join(paths[:NAMED_MAX])}{more} {'has' if len(paths) == 1 else 'have'}"
    return (
        f"{subject} Windows line endings (CRLF) or a BOM, which break a script on Linux; "
        "save scripts as UTF-8 with LF"
    )


def _is_windows_script(path: str, mode: int) -> bool:
    is_shell_file = path.endswith((".sh", ".bash"))
    start = _start_of(path) if is_shell_file or mode & 0o100 else b""
    if start.startswith(BOM_UTF8):
        return is_shell_file or start.startswith(BOM_UTF8 + b"#!")
    return (is_shell_file or start.startswith(b"#!")) and bool(re.match(rb"[^\n]*\r\n", start))


def _start_of(path: str) -> bytes:
    """Empty if the file cannot be read, which its upload then reports."""
    try:
        with open(path, "rb") as file:
            return file.read(START_BYTES)
    except OSError:
        return b""
