"""Downloads the inputs of a task as they were sent."""

import gzip
import shutil
import tarfile
from pathlib import Path
from typing import Any

from ._download import DAMAGE
from ._errors import BlanketError


def unpack_inputs(stream: Any, root: Path) -> None:
    """`root` is an empty directory, and is empty again after a failure."""
    try:
        with gzip.GzipFile(fileobj=stream) as plain:
            with tarfile.open(fileobj=plain, mode="r|") as tar:
                tar.extractall(root, filter=_with_mode)
            # The checksum comes last.
            plain.read()
    except BaseException as error:
        for entry in root.iterdir():
            if entry.is_dir(follow_symlinks=False):
                shutil.rmtree(entry)
            else:
                entry.unlink()
        if not isinstance(error, DAMAGE):
            raise
        raise BlanketError(f"cannot save the inputs: {error}", "DOWNLOAD_FAILED") from error


def _with_mode(member: tarfile.TarInfo, root: str) -> tarfile.TarInfo:
    """The filter `data` would open a private directory to other users."""
    safe = tarfile.data_filter(member, root)
    return safe.replace(mode=member.mode & 0o755 | 0o700) if member.isdir() else safe
