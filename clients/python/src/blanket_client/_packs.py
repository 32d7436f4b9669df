"""The logs and files of a pack's items. See docs/protocol.md#packs."""

from __future__ import annotations

import base64
import json
import math
import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from ._download import save
from ._errors import BlanketError, Json, log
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
    try:
        listed = pack._client.request("GET", f"/task/{pack.id}/items?logs=true")
    except BlanketError as error:
        if error.code != "ROUTE_UNKNOWN":
            raise
        return sorted(_cut_items(pack), key=lambda item: item.index)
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
            try:
                folder = make_directory(root / str(item.index))
                yield item.pack._unpack(folder, download, item=item.index)
                continue
            except BlanketError as error:
                # A 0.3.0 node holds the pack.
                if error.code != "FEATURE_UNSUPPORTED":
                    raise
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


def _cut_items(pack: Task) -> Iterator[Item]:
    """Nodes up to 0.3.0 serve only the whole log of a pack, and its report."""
    wanted = set(range(pack.fields["pack"]["size"]))
    while wanted:
        codes = _codes_of(pack.fields["pack"]["items"])
        own = {offset for offset in wanted if codes[offset] != "k"}
        if own and pack.fields["startedAt"]:
            # The log comes first, so that the report of a running pack covers all of it.
            found = split_log(list(pack._log("both", follow=False)), _report_of(pack), codes)
            if any(codes[offset] == "s" for offset in own - found.keys()):
                raise _missing_report(pack.id)
            for offset in own & found.keys():
                yield Item(pack, *found[offset])
        wanted -= own
        if wanted:
            pack = pack._client.task(pack.fields["retryOf"])


def _report_of(pack: Task) -> bytes:
    try:
        return pack.read("blanket.pack")
    except BlanketError as error:
        if error.code != "FILE_UNKNOWN":
            raise
        if pack.ended:
            log.warning("the pack %s has no report: %s", pack.id, pack.fields["reason"])
        return b""


def _codes_of(items: str) -> str:
    return re.sub(r"(\d+)(\D)", lambda run: run[2] * int(run[1]), items)


def split_log(
    output: Iterable[Piece], report: bytes, codes: str
) -> dict[int, tuple[int, list[Piece]]]:
    """By offset in the pack: the index of each started item, and the log of its last attempt."""
    runs: list[tuple[int, int, list[Piece]]] = []
    ends: dict[str, list[float]] = {name: [] for name in STREAMS}
    lines = map(json.loads, report.split(b"\n")[:-1])
    try:
        offsets = (offset for offset, code in enumerate(codes) if code != "k")
        indexes = (int(one[0] if isinstance(one, list) else one) for one in next(lines, []))
        index_at = dict(zip(offsets, indexes, strict=True))
        for offset in lines:
            runs.append((offset, index_at[offset], []))
            sizes = next(lines)[2:4]
            for bounds, size in zip(ends.values(), sizes, strict=True):
                bounds.append(sum(bounds[-1:]) + int(size))
    except (StopIteration, LookupError, TypeError, ValueError):
        # The report breaks off here, so an item without an end has the rest of the log.
        pass
    for bounds in ends.values():
        bounds.append(math.inf)
    read = dict.fromkeys(STREAMS, 0)
    for name, data in output:
        start = at = read[name]
        read[name] += data if isinstance(data, int) else len(data)
        while at < read[name] and (number := bisect_right(ends[name], at)) < len(runs):
            to = int(min(ends[name][number], read[name]))
            part = to - at if isinstance(data, int) else data[at - start : to - start]
            runs[number][2].append((name, part))
            at = to
    return {offset: (index, pieces) for offset, index, pieces in runs}


def bytes_of(data: bytes | int) -> bytes:
    return f"\n[cut: {data} bytes]\n".encode() if isinstance(data, int) else data
