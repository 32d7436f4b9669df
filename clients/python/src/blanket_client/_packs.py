"""Splits the log of a pack among its items. See docs/protocol.md#packs."""

import json
import math
import re
from bisect import bisect_right
from collections.abc import Iterable

# A stream's name, with its next bytes or with the number of bytes that were cut.
Piece = tuple[str, bytes | int]

STREAMS = ("stdout", "stderr")


def codes_of(items: str) -> str:
    return re.sub(r"(\d+)(\D)", lambda run: run[2] * int(run[1]), items)


def split_log(
    log: Iterable[Piece], report: bytes, codes: str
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
    for name, data in log:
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
