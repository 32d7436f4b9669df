"""The table of a sweep's parameters and results. It equals the one that `blanket get` writes."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from ._download import save
from ._errors import BlanketError, Json, log
from ._http import with_query
from ._session import Session

NAME = "blanket.items.csv"
# Spreadsheets in East Asian locales also take the full-width forms.
FORMULA_START = re.compile(r"[\s\ufeff]*[=+\-@\uff1d\uff0b\uff0d\uff20]")
SIGNED_NUMBER = re.compile(r"\s*[+-](?:(?:\d[\d.,]*|\.\d+)(?:[eE][+-]?\d+)?%?)?\s*", re.ASCII)

type Folder = tuple[str, ...]


def save_items_table(session: Session, group: str, root: Path) -> list[Path]:
    """Returns what it wrote, which is nothing unless a member of an array has a result."""
    try:
        arrays: dict[Folder, tuple[str, str | None]] = {}
        results: dict[Folder, Json] = {}
        for parent, member, folder in _array_members(session, group, ()):
            arrays[folder] = parent, member["step"]
            for one in _items_of(session, member):
                if one.get("result"):
                    own = (*folder, str(one["index"]))
                    results[own] = one["result"]
        if not results:
            return []
        rows: dict[Folder, Json] = {}
        for folder, (parent, step) in arrays.items():
            outer = _outer_columns(rows, folder)
            for row in _listed(session, parent, step):
                variables = outer | row.get("variables", {})
                own = (*folder, str(row["index"]))
                rows[own] = row | {"variables": variables}
    except BlanketError as error:
        # The members' files are saved by now.
        log.warning("left out %s: %s", NAME, error)
        return []
    save(root / NAME, "".join(_lines(rows, results)).encode(errors="replace"))
    return [root / NAME]


def _array_members(
    session: Session, group: str, above: Folder
) -> Iterator[tuple[str, Json, Folder]]:
    """Each member of an array at any depth, between its group's id and the folder of its array."""
    for member in session._members(group):
        step, index = member["step"], member["index"]
        folder = (*above, step) if step else above
        if index is not None:
            yield group, member, folder
            folder = (*folder, str(index))
        if member["group"]:
            yield from _array_members(session, member["id"], folder)


def _items_of(session: Session, member: Json) -> list[Json]:
    if "pack" not in member:
        return [member]
    return list(session.request("GET", f"/task/{member['id']}/items"))


def _listed(session: Session, group: str, step: str | None) -> Iterator[Json]:
    offset = 0
    while True:
        query = {"step": step, "offset": offset, "items": True}
        page = session.request("GET", with_query(f"/task/{group}/members", query))
        yield from page["members"]
        offset += len(page["members"])
        if not page["members"] or offset >= page["total"]:
            return


def _outer_columns(rows: dict[Folder, Json], folder: Folder) -> Json:
    """The columns of the nearest member whose folder contains `folder`."""
    while folder and folder not in rows:
        folder = folder[:-1]
    return dict(rows[folder]["variables"]) if folder else {}


def _lines(members: dict[Folder, Json], results: dict[Folder, Json]) -> Iterator[str]:
    """Each item of a batch gets a row, with the folder, state and result of its member."""
    rows = [
        (folder, member | one | {"variables": member["variables"] | one["variables"]})
        for folder, member in members.items()
        for one in member.get("batch", [member])
    ]
    columns = list(dict.fromkeys(name for _, row in rows for name in row["variables"]))
    names = sorted({name for result in results.values() for name in result})
    header = _with_columns(["folder", "state", "item"], columns, "row_")
    yield _line(_with_columns(header, names, "result_"))
    for folder, row in rows:
        cells = ["/".join(folder), row["state"], row.get("item", "")]
        cells += (row["variables"].get(name, "") for name in columns)
        cells += (results.get(folder, {}).get(name, "") for name in names)
        yield _line(cells)


def _with_columns(header: list[str], names: list[str], prefix: str) -> list[str]:
    """A name that is taken gets `prefix`, because readers keep only one of two equal columns."""
    longer = list(header)
    for name in names:
        free = name
        if name in header or name.startswith("BLANKET_"):
            while free in longer or free in names:
                free = prefix + free
        longer.append(free)
    return longer


def _line(cells: Iterable[str]) -> str:
    return ",".join(map(_cell, cells)) + "\r\n"


def _cell(text: str) -> str:
    if FORMULA_START.match(text) and not SIGNED_NUMBER.fullmatch(text):
        text = f"'{text}"
    # Unlike the csv module, this also quotes the separators that a reader may guess.
    return '"' + text.replace('"', '""') + '"' if re.search(r'[",;\t\r\n]', text) else text
