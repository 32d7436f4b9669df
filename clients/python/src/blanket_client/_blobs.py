"""Content that the cluster stores by its hash."""

import hashlib
import os
import tempfile
import weakref
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import batched

from ._connection import Node
from ._errors import BlanketError
from ._http import CHUNK_BYTES, TIMEOUT_SECONDS, ask, request

HASHES_PER_REQUEST = 100
# A node keeps the beginning of a broken upload only from this size.
RESUMABLE_BYTES = 8 << 20


@dataclass(frozen=True)
class Blob:
    sha256: str
    size: int
    read: Callable[[], Iterable[bytes]]


_spooled: weakref.WeakValueDictionary[str, Blob] = weakref.WeakValueDictionary()


def blob_of(read: Callable[[], Iterable[bytes]]) -> Blob:
    digest, size = hashlib.sha256(), 0
    for chunk in read():
        digest.update(chunk)
        size += len(chunk)
    return Blob(digest.hexdigest(), size, read)


def spool(content: bytes | memoryview) -> Blob:
    """Keeps one copy of the content in a temporary file, for as long as the blob is in use."""
    sha256 = hashlib.sha256(content).hexdigest()
    if blob := _spooled.get(sha256):
        return blob
    descriptor, path = tempfile.mkstemp(prefix="blanket-")
    blob = Blob(sha256, len(content), lambda: read_unchanged(path, seen))
    weakref.finalize(blob, _remove, path, os.getpid())
    with open(descriptor, "wb") as file:
        file.write(content)
    seen = os.stat(path)
    _spooled[sha256] = blob
    return blob


def _remove(path: str, owner: int) -> None:
    if os.getpid() == owner:
        os.unlink(path)


def read_unchanged(path: str, seen: os.stat_result) -> Iterator[bytes]:
    try:
        with open(path, "rb") as file:
            size = 0
            while True:
                chunk, now = file.read(CHUNK_BYTES), os.fstat(file.fileno())
                size += len(chunk)
                is_same = (now.st_size, now.st_mtime_ns) == (seen.st_size, seen.st_mtime_ns)
                if not is_same or (not chunk and size != seen.st_size):
                    raise OSError("it changed during the upload")
                if not chunk:
                    return
                yield chunk
    except OSError as error:
        message = f"cannot upload {path}: {error}"
        raise BlanketError(message, "UPLOAD_INVALID", {"path": path}) from None


def timeout_for(blobs: Iterable[Blob]) -> float:
    """Before it answers, a node may have to sync or copy the blobs, at 1 MB/s or more."""
    return TIMEOUT_SECONDS + sum({blob.sha256: blob.size for blob in blobs}.values()) / 1e6


def send_missing(node: Node, blobs: Iterable[Blob]) -> bool:
    """Returns whether uploads may have the field `git`."""
    by_hash = {blob.sha256: blob for blob in blobs}
    keeps_git = False
    for some in batched(by_hash, HASHES_PER_REQUEST, strict=False):
        answer = ask(node, "POST", "/blob/missing", {"blobs": list(some)})
        keeps_git = answer.get("keepsGit", False)
        for sha256 in answer["missing"]:
            blob, limit = by_hash[sha256], answer["bytesMax"]
            if blob.size > limit:
                message = f"an upload has {blob.size} bytes, but upload_bytes_max is {limit}."
                raise BlanketError(message, "UPLOAD_TOO_LARGE")
            _send(node, blob, answer["received"])
    return keeps_git


def _send(node: Node, blob: Blob, received: dict[str, int]) -> None:
    path, offset = f"/blob/{blob.sha256}", 0
    if blob.size >= RESUMABLE_BYTES:
        offset = received.get(blob.sha256, 0)
        path += f"?offset={offset}"

    def rest() -> Iterator[bytes]:
        position = 0
        for chunk in blob.read():
            yield chunk[max(0, offset - position) :]
            position += len(chunk)

    headers = {
        "Content-Type": "application/octet-stream",
        "Content-Length": str(blob.size - offset),
    }
    try:
        with request(node, "PUT", path, rest(), headers, timeout_for([blob])) as response:
            response.read()
    except BlanketError as error:
        if offset > 0:
            error.details["position"] = offset
        raise
