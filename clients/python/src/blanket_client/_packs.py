"""The logs and files of a pack's items. See docs/protocol.md#packs."""

import base64
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from ._download import download_tarball, save
from ._errors import BlanketError, Json
from ._http import Cluster
from ._logs import STREAMS, Cursor, Piece, bytes_of, read_log
from ._merge import Download, make_directory
from ._session import Session


@dataclass
class Item:
    # The id of the pack that ran it, which is an earlier one if a retry has kept the item.
    pack: str
    index: int
    # None if it takes a request of its own.
    log: list[Piece] | None
    needs_own_tarball: bool = False

    def pieces(
        self, cluster: Cluster, stream: str, cursor: Cursor | None = None
    ) -> Iterable[Piece]:
        # Only the stream says why output is missing.
        if self.log is None or any(isinstance(data, int) for _, data in self.log):
            return read_log(cluster, self.pack, stream, False, cursor, self.index)
        return (piece for piece in self.log if stream in ("both", piece[0]))


def items_of(session: Session, pack: str) -> list[Item]:
    """The items that have started, in order."""
    listed = session.request("GET", f"/task/{pack}/items?logs=true")
    items = []
    for one in listed:
        if one["attempt"] == 0:
            if one["state"] == "SUCCESS":
                raise _missing_report(one["task"])
            continue
        pieces = list(map(_piece_of, one["log"])) if "log" in one else None
        has_whole_log = pieces is not None and all(isinstance(data, bytes) for _, data in pieces)
        needs_own_tarball = one["hasInputs"] or not has_whole_log
        items.append(Item(one["task"], one["index"], pieces, needs_own_tarball))
    return items


def _piece_of(piece: Json) -> Piece:
    is_cut = piece["kind"] == "cut"
    return piece["stream"], piece["sizeBytes"] if is_cut else base64.b64decode(piece["data"])


def _missing_report(pack_id: str) -> BlanketError:
    return BlanketError(f"the report of the pack {pack_id} is missing", "FILES_GONE")


def download_items(session: Session, newest: str, root: Path, download: Download) -> Iterator[Json]:
    """Saves a folder for each item. Yields what was left out of each archive."""
    cluster = session._cluster
    shared: dict[str, list[Item]] = {}
    for item in items_of(session, newest):
        if item.needs_own_tarball:
            folder = make_directory(root / str(item.index))
            yield download_tarball(cluster, item.pack, folder, download, item=item.index)
        else:
            shared.setdefault(item.pack, []).append(item)
    for pack, items in shared.items():
        folders = {str(item.index) for item in items}
        yield download_tarball(cluster, pack, root, replace(download, is_partial=False), folders)
        for item in items:
            folder = make_directory(root / str(item.index))
            for stream in STREAMS:
                content = b"".join(bytes_of(data) for _, data in item.pieces(cluster, stream))
                path = folder.resolve() / f"blanket.{stream}.log"
                save(path, content)
                download.written.append(path)
