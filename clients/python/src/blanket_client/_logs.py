"""Reads a task's output."""

import base64
import codecs
import json
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from ._errors import BlanketError, Json
from ._http import PAUSE_SECONDS, Cluster, with_query

# A stream's name, with its next bytes or with the number of bytes that were cut.
type Piece = tuple[str, bytes | int]

STREAMS = ("stdout", "stderr")


@dataclass
class Cursor:
    """How far a log has been read, and what it has lacked so far."""

    position: str = ""
    losses: list[Json] = field(default_factory=list)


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
                elif name in ("cut", "end"):
                    yield from pieces_of([json.loads(data) | {"kind": name}], cursor.losses)
                    follow = follow and name != "end"
            # The log of an unfinished task has no `end` event.
            if not follow:
                return
        time.sleep(PAUSE_SECONDS)


def pieces_of(events: Iterable[Json], losses: list[Json]) -> Iterator[Piece]:
    """Adds what the log lacks to `losses`."""
    for event in events:
        if event["kind"] == "bytes":
            yield event["stream"], base64.b64decode(event["data"])
        elif event["kind"] == "cut":
            cause = "tail-only" if event.get("isTailOnly") else "size-limit"
            stream, size = event["stream"], event["sizeBytes"]
            losses.append({"cause": cause, "stream": stream, "sizeBytes": size})
            yield stream, size
        elif event["kind"] == "end":
            losses += event.get("losses", [])


def refuse_losses(id: str, losses: list[Json], **rest: object) -> None:
    """`rest` has what is left of the log, for the error's details."""
    if losses:
        causes = ", ".join(sorted({loss.get("detail") or loss["cause"] for loss in losses}))
        message = f"the log of {id} is incomplete ({causes}); `blanket logs` prints what is left"
        raise BlanketError(message, "LOG_INCOMPLETE", {"id": id, "losses": losses} | rest)


def text_of(pieces: Iterable[Piece]) -> Iterator[str]:
    decoders = {name: codecs.getincrementaldecoder("utf-8")("replace") for name in STREAMS}
    for name, data in pieces:
        yield decoders[name].decode(bytes_of(data))
    yield from filter(None, (one.decode(b"", True) for one in decoders.values()))


def bytes_of(data: bytes | int) -> bytes:
    return f"\n[cut: {data} bytes]\n".encode() if isinstance(data, int) else data
