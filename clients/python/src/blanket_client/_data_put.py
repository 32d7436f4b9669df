"""Puts a version of a data set. Follows `client/data/`, and writes the same manifest."""

import gzip
import json
import os
import re
import stat
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

from ._blobs import blob_of, read_unchanged, send_missing
from ._connection import Node
from ._errors import BlanketError, Json
from ._http import Cluster, ask, request, unreachable
from ._selection import private_kind, tracker
from ._windows import mode_of

MANIFEST_HEADER = "blanket-manifest 1\n"
# An interrupted download leaves parts of files in such a directory.
STAGING_PREFIX = ".blanket-data-"
STALLED_SECONDS = 60
# Before the node continues a file, it reads the part that it has, at this rate or faster.
REREAD_BYTES_PER_SECOND = 20e6
# The node ends a request after 15 minutes.
REQUEST_SECONDS = 300


def route_of(reference: str) -> str:
    if not reference:
        raise ValueError("the data set's name is empty")
    return f"/data/{quote(reference, safe='@')}"


class Entry(NamedTuple):
    # As in the manifest. That of an empty directory ends with a slash.
    path: str
    local: str
    seen: os.stat_result

    def read(self) -> Iterator[bytes]:
        return iter(()) if self.path.endswith("/") else read_unchanged(self.local, self.seen)


class Source:
    """The files below a path, in the order of the manifest. It follows every link."""

    def __init__(self, root: str) -> None:
        self.entries: list[Entry] = []
        self.left_out: list[str] = []
        try:
            seen = os.stat(root)
            if stat.S_ISDIR(seen.st_mode):
                self._list(root, "", [seen], tracker(Path(root)))
            else:
                self._add(os.path.basename(root), root, seen)
        except OSError as error:
            raise _cannot_put(error.filename or root, error.strerror) from None
        if all(entry.path.endswith("/") for entry in self.entries):
            raise _cannot_put(root, "it has no files")
        # The node compares UTF-16 code units.
        self.entries.sort(key=lambda entry: entry.path.encode("utf-16-be"))

    def _list(
        self,
        local: str,
        prefix: str,
        chain: list[os.stat_result],
        is_tracked: Callable[[str], bool],
    ) -> None:
        names = [name for name in os.listdir(local) if not name.startswith(STAGING_PREFIX)]
        if prefix and ".git" in names:
            is_tracked = tracker(Path(local), prefix)
        count_before = len(self.entries)
        for name in names:
            inner, path = os.path.join(local, name), prefix + name
            seen = os.stat(inner)
            is_directory = stat.S_ISDIR(seen.st_mode)
            if private_kind(name, is_directory, partial(is_tracked, path)):
                self.left_out.append(path)
            elif is_directory:
                if any(os.path.samestat(seen, above) for above in chain):
                    raise _cannot_put(inner, "it is a cycle of links")
                self._list(inner, f"{path}/", [*chain, seen], is_tracked)
            else:
                self._add(path, inner, seen)
        if prefix and len(self.entries) == count_before:
            self.entries.append(Entry(_listed(prefix), local, chain[-1]))

    def _add(self, path: str, local: str, seen: os.stat_result) -> None:
        if not stat.S_ISREG(seen.st_mode):
            raise _cannot_put(local, "it is a pipe, a socket or a device")
        self.entries.append(Entry(_listed(path), local, seen))


def _listed(path: str) -> str:
    """A byte that is not UTF-8 becomes NUL and two digits, as in `core/file-name.ts`."""
    text = os.fsencode(path).decode(errors="surrogateescape")
    return re.sub("[\udc80-\udcff]", lambda match: f"\0{ord(match[0]) - 0xDC00:02x}", text)


def _cannot_put(path: str, why: object) -> BlanketError:
    return BlanketError(f"cannot put {path}: {why}.", "UPLOAD_INVALID", {"path": path})


def _line_of(entry: Entry, sha256: str) -> str:
    is_file = not entry.path.endswith("/")
    size = entry.seen.st_size if is_file else 0
    mode = 755 if is_file and mode_of(entry.local, entry.seen) & 0o100 else 644
    return f"{sha256} {size} {mode} {json.dumps(entry.path, ensure_ascii=False)}\n"


def put_files(cluster: Cluster, route: str, entries: Sequence[Entry], shared: bool) -> Json:
    """Returns the state `done`. `route` is that of the data set."""
    hashes = [blob_of(entry.read).sha256 for entry in entries]
    text = MANIFEST_HEADER + "".join(map(_line_of, entries, hashes, strict=True))
    packed = gzip.compress(text.encode(), mtime=0)
    manifest = blob_of(lambda: [packed])
    body = {"manifest": manifest.sha256, "shared": shared}

    def frames(wanted: Json) -> Iterator[bytes]:
        offset, ends_at = wanted["offset"], time.monotonic() + REQUEST_SECONDS
        for index in (index for start, end in wanted["ranges"] for index in range(start, end)):
            entry = entries[index]
            yield f"{hashes[index]} {offset} {entry.seen.st_size - offset}\n".encode()
            for chunk in entry.read():
                yield chunk[offset:]
                offset = max(0, offset - len(chunk))
            if time.monotonic() > ends_at:
                return

    def send(node: Node, state: Json) -> None:
        path, wanted = f"{route}/upload/{manifest.sha256}", state["wanted"]
        headers = {"Content-Type": "application/octet-stream"}
        timeout = STALLED_SECONDS + wanted["offset"] / REREAD_BYTES_PER_SECOND
        try:
            with request(node, "PUT", path, frames(wanted), headers, timeout) as response:
                response.read()
        except BlanketError as error:
            error.details["position"] = state["missingBytes"]
            raise

    def until_done(node: Node) -> Json:
        send_missing(node, [manifest])
        last = None
        while True:
            state: Json = ask(node, "POST", f"{route}/upload", body, STALLED_SECONDS)
            if state["state"] == "done":
                return state
            if state["state"] == "sending":
                if state == last:
                    raise unreachable(node, "it stores none of the files that it gets")
                send(node, state)
            last = state

    return cluster.through(until_done)


def put_results(cluster: Cluster, route: str, body: Json) -> Json:
    """Returns the state `done`."""
    while True:
        state: Json = cluster.through(
            lambda node: ask(node, "POST", f"{route}/import", body, STALLED_SECONDS)
        )
        if state["state"] == "done":
            return state
