"""The table of a sweep's parameters and results. It equals the one that `blanket get` writes."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from ._download import save
from ._errors import BlanketError, Json, log
from ._http import with_query

if TYPE_CHECKING:
    from ._task import Task

NAME = "blanket.items.csv"
# Spreadsheets in East Asian locales also take the full-width forms.
FORMULA_START = re.compile(r"[\s\ufeff]*[=+\-@\uff1d\uff0b\uff0d\uff20]")
SIGNED_NUMBER = re.compile(r"\s*[+-](?:(?:\d[\d.,]*|\.\d+)(?:[eE][+-]?\d+)?%?)?\s*", re.ASCII)

Folder = tuple[str, ...]


def save_items_table(group: Task, root: Path) -> None:
    """Does nothing unless a member of an array has a result."""
    try:
        arrays: dict[Folder, tuple[Task, str | None]] = {}
        results: dict[Folder, Json] = {}
        for parent, member, folder in _array_members(group, ()):
            arrays[folder] = parent, member.fields["step"]
            for one in _items_of(member):
                if one.get("result"):
                    own = (*folder, str(one["index"]))
                    results[own] = one["result"]
        if not results:
            return
        rows: dict[Folder, Json] = {}
        for folder, (parent, step) in arrays.items():
            outer = _outer_columns(rows, folder)
            for row in _listed(parent, step):
                variables = outer | row.get("variables", {})
                own = (*folder, str(row["index"]))
                rows[own] = row | {"variables": variables}
    except BlanketError as error:
        # The members' files are saved by now.
        log.warning("left out %s: %s", NAME, error)
        return
    save(root / NAME, "".join(_lines(rows, results)).encode(errors="replace"))


def _array_members(group: Task, above: Folder) -> Iterator[tuple[Task, Task, Folder]]:
    """Each member of an array at any depth, between its group and the folder of its array."""
    for member in group.members():
        step, index = member.fields["step"], member.fields["index"]
        folder = (*above, step) if step else above
        if index is not None:
            yield group, member, folder
            folder = (*folder, str(index))
        if member.fields.get("group"):
            yield from _array_members(member, folder)


def _items_of(member: Task) -> list[Json]:
    if "pack" not in member.fields:
        return [member.fields]
    return list(member._client.request("GET", f"/task/{member.id}/items"))


def _listed(group: Task, step: str | None) -> Iterator[Json]:
    offset = 0
    while True:
        query = {"step": step, "offset": offset, "items": True}
        page = group._client.request("GET", with_query(f"/task/{group.id}/members", query))
        yield from page["members"]
        offset += len(page["members"])
        if not page["members"] or offset >= page["total"]:
            return


def _outer_columns(rows: dict[Folder, Json], folder: Folder) -> Json:
    """The columns of the nearest member whose folder contains `folder`."""
    while folder and folder not in rows:
        folder = folder[:-1]
    return dict(rows[folder]["variables"]) if folder else {}


def _lines(rows: dict[Folder, Json], results: dict[Folder, Json]) -> Iterator[str]:
    columns = list(dict.fromkeys(name for row in rows.values() for name in row["variables"]))
    names = sorted({name for result in results.values() for name in result})
    header = _with_columns(["folder", "state", "item"], columns, "row_")
    yield _line(_with_columns(header, names, "result_"))
    for folder, row in rows.items():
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
