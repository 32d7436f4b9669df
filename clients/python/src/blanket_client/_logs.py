"""Reads a task's output."""

import base64
import codecs
import json
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ._http import PAUSE_SECONDS, Cluster, with_query

# A stream's name, with its next bytes or with the number of bytes that were cut.
Piece = tuple[str, bytes | int]

STREAMS = ("stdout", "stderr")


@dataclass
class Cursor:
    """How far a log has been read."""

    position: str = ""


def read_log(
    cluster: Cluster,
    id: str,
    stream: str,
    follow: bool,
    cursor: Cursor | None = None,
    item: int | None = None,
) -> Iterator[Piece]:
    query = {"stream": stream, "follow": follow, "item": item}
    path = with_query(f"/task/{id}/log/bytes", query)
    cursor = cursor or Cursor()
    while True:
        with cluster.stream(path, cursor.position) as response:
            for event in response.events():
                name, data = event.get("event", ""), event["data"]
                cursor.position = event.get("id", cursor.position)
                if name in STREAMS:
                    yield name, base64.b64decode(data)
                elif name == "cut":
                    cut = json.loads(data)
                    yield cut["stream"], cut["sizeBytes"]
                elif name == "end":
                    follow = False
            # The log of an unfinished task has no `end` event.
            if not follow:
                return
        time.sleep(PAUSE_SECONDS)


def text_of(pieces: Iterable[Piece]) -> Iterator[str]:
    decoders = {name: codecs.getincrementaldecoder("utf-8")("replace") for name in STREAMS}
    for name, data in pieces:
        yield decoders[name].decode(bytes_of(data))
    yield from filter(None, (one.decode(b"", True) for one in decoders.values()))


def bytes_of(data: bytes | int) -> bytes:
    return f"\n[cut: {data} bytes]\n".encode() if isinstance(data, int) else data
