"""Downloads that continue after a broken connection."""

import io
import json
from collections.abc import Callable, Generator
from contextlib import closing, suppress
from typing import Any

from ._connection import Node
from ._errors import BlanketError, Json
from ._http import TIMEOUT_SECONDS, Cluster, Response, request, unreachable, with_query
from ._logs import refuse_losses

type Chunks = Generator[bytes]

# A break loses at most this much of what has arrived.
READ_BYTES = 64 << 10
# To continue a tarball, the node packs its beginning again.
PACKED_BYTES_PER_SECOND = 10e6


def fetch_file(cluster: Cluster, id: str, path: str) -> bytes:
    content = io.BytesIO()
    etag = ""
    furthest = 0

    def use(node: Node) -> bytes:
        nonlocal content, etag, furthest
        headers = {"Range": f"bytes={content.tell()}-", "If-Range": etag} if etag else {}
        try:
            with request(node, "GET", f"/results/{id}/{path}", None, headers) as response:
                # The node sends the whole file if it has changed.
                if "Content-Range" not in response.headers:
                    content = io.BytesIO()
                    etag = response.headers.get("ETag", "")
                content.writelines(_body(node, response))
                losses = json.loads(response.headers.get("X-Blanket-Log-Losses", "[]"))
        except BlanketError as error:
            # Starting again is no progress, or a file that keeps changing could take forever.
            if furthest := max(furthest, content.tell()):
                error.details["position"] = furthest
            raise
        if losses:
            refuse_losses(id, losses, content=content.getvalue())
        return content.getvalue()

    return cluster.through(use)


def fetch_tarball[T](cluster: Cluster, path: str, query: Json, unpack: Callable[[Any], T]) -> T:
    """`unpack` must verify gzip's checksum, which shows whether the pieces are of one version."""
    with closing(_Tarball(cluster, path, query)) as tarball:
        try:
            return unpack(tarball)
        except BlanketError as error:
            # The pieces of a continued tarball may not fit together.
            if not (tarball.was_broken and error.code == "DOWNLOAD_FAILED"):
                raise

    def in_one_piece(node: Node) -> T:
        with request(node, "GET", with_query(path, query)) as response:
            return unpack(response)

    return cluster.through(in_one_piece)


class _Tarball:
    def __init__(self, cluster: Cluster, path: str, query: Json) -> None:
        self.was_broken = False
        self._path, self._query = path, query
        self._offset = 0
        self._unread = bytearray()
        self._chunks = self._all(cluster)

    def read(self, size: int) -> bytes:
        while len(self._unread) < size and (chunk := next(self._chunks, b"")):
            self._offset += len(chunk)
            self._unread += chunk
        data = bytes(self._unread[:size])
        del self._unread[:size]
        return data

    def close(self) -> None:
        self._chunks.close()

    def _all(self, cluster: Cluster) -> Chunks:
        def begin(node: Node) -> tuple[bytes, Chunks]:
            """Waits for the first chunk, so that only progress renews the patience."""
            chunks = self._rest(node)
            return next(chunks, b""), chunks

        while True:
            first, others = cluster.through(begin)
            # Once a body has begun, only its connection can fail.
            with closing(others), suppress(BlanketError):
                yield first
                yield from others
                return
            self.was_broken = True

    def _rest(self, node: Node) -> Chunks:
        path = with_query(self._path, self._query | {"offset": self._offset or None})
        timeout = TIMEOUT_SECONDS + self._offset / PACKED_BYTES_PER_SECOND
        with request(node, "GET", path, timeout=timeout) as response:
            yield from _body(node, response)


def _body(node: Node, response: Response) -> Chunks:
    missing = int(response.headers.get("Content-Length", 0))
    while chunk := response.read(READ_BYTES):
        missing -= len(chunk)
        yield chunk
    # `http.client` reports this only if a body is read all at once.
    if missing > 0:
        raise unreachable(node, f"the response ended {missing} bytes early")
