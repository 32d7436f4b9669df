"""The logs and files of a pack's items. See docs/protocol.md#packs."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from ._download import save
from ._errors import BlanketError, Json
from ._merge import Download, make_directory

if TYPE_CHECKING:
    from ._task import Task

# A stream's name, with its next bytes or with the number of bytes that were cut.
Piece = tuple[str, bytes | int]

STREAMS = ("stdout", "stderr")


@dataclass
class Item:
    # The pack that ran it, which is an earlier one if a retry has kept the item.
    pack: Task
    index: int
    # None if it takes a request of its own.
    log: list[Piece] | None
    needs_own_tarball: bool = False

    def pieces(self, stream: str) -> Iterable[Piece]:
        if self.log is None:
            return self.pack._log(stream, follow=False, item=self.index)
        return (piece for piece in self.log if stream in ("both", piece[0]))


def items_of(pack: Task) -> list[Item]:
    """The items that have started, in order."""
    listed = pack._client.request("GET", f"/task/{pack.id}/items?logs=true")
    packs = {pack.id: pack}
    items = []
    for one in listed:
        if one["attempt"] == 0:
            if one["state"] == "SUCCESS":
                raise _missing_report(one["task"])
            continue
        if one["task"] not in packs:
            packs[one["task"]] = pack._client.task(one["task"])
        pieces = list(map(_piece_of, one["log"])) if "log" in one else None
        has_whole_log = pieces is not None and all(isinstance(data, bytes) for _, data in pieces)
        needs_own_tarball = one["hasInputs"] or not has_whole_log
        items.append(Item(packs[one["task"]], one["index"], pieces, needs_own_tarball))
    return items


def _piece_of(piece: Json) -> Piece:
    is_cut = piece["kind"] == "cut"
    return piece["stream"], piece["sizeBytes"] if is_cut else base64.b64decode(piece["data"])


def _missing_report(pack_id: str) -> BlanketError:
    return BlanketError(f"the report of the pack {pack_id} is missing", "FILES_GONE")


def download_items(newest: Task, root: Path, download: Download) -> Iterator[Json]:
    """Saves a folder for each item. Yields what was left out of each archive."""
    shared: dict[Task, list[Item]] = {}
    for item in items_of(newest):
        if item.needs_own_tarball:
            folder = make_directory(root / str(item.index))
            yield item.pack._unpack(folder, download, item=item.index)
        else:
            shared.setdefault(item.pack, []).append(item)
    for pack, items in shared.items():
        yield pack._unpack(
            root, replace(download, is_partial=False), {str(item.index) for item in items}
        )
        for item in items:
            folder = make_directory(root / str(item.index))
            for stream in STREAMS:
                content = b"".join(bytes_of(data) for _, data in item.pieces(stream))
                save(folder / f"blanket.{stream}.log", content)


def bytes_of(data: bytes | int) -> bytes:
    return f"\n[cut: {data} bytes]\n".encode() if isinstance(data, int) else data
