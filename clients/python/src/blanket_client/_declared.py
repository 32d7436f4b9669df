"""The paths that a task says it reads. Follows `core/output/declared-paths.ts`."""

import re
from collections.abc import Callable, Iterable, Sequence
from fnmatch import fnmatchcase
from typing import Any, NamedTuple
from urllib.parse import quote

from ._errors import BlanketError, Json

ALTERNATIVES = re.compile(r"\{([^{}]*,[^{}]*)\}")


class Declared(NamedTuple):
    # The patterns of the paths that the task reads.
    patterns: Sequence[str] = ()
    # The paths at which it gets a link to a data set.
    data_paths: Sequence[str] = ()


def declared_paths(request: Callable[[str, str], Any], task: Json, file: Any = None) -> Declared:
    """`task` has the fields of a submission, and `file` the keys of a submitted file."""
    patterns = _naming(task.get("checkpointPaths"), [task.get("stdin")])
    names = [] if "/" in task["type"] else [task["type"]]
    tables: list[Json] = []

    def add(table: Any) -> None:
        tables.append(_table(table))
        for keys in _with_steps(_table(table)):
            each = _table(keys.get("each"))
            paths = [keys.get("uses")]
            paths += [] if "step" in each else [each.get("file"), each.get("files")]
            patterns.extend(_naming(keys.get("checkpoint_paths"), paths))
            names.extend(one for one in _texts([keys.get("type")]) if one not in names)

    add(file)
    for name in names:
        try:
            add(request("GET", f"/task_type/{quote(name, safe='')}"))
        except BlanketError as error:
            # The submission explains an unknown type. A restricted token may not see a step's.
            if error.code not in ("TYPE_NOT_FOUND", "SCOPE_EXCEEDED"):
                raise
    return Declared(patterns, _data_paths(task, tables))


def _with_steps(table: Json) -> list[Json]:
    return [table, *map(_table, _table(table.get("steps")).values())]


def _data_paths(task: Json, tables: Iterable[Json]) -> list[str]:
    if task.get("cwd") or task.get("here"):
        return []
    uses = _texts([task.get("data")])
    drops_others = "" in uses or (not uses and task.get("data") is not None)
    for table in [] if drops_others else tables:
        if "cwd" not in table:
            # A step with `uses` gets only the uploads that it names.
            linked = [one for one in _with_steps(table) if not {"cwd", "uses"} & one.keys()]
            uses += _texts(one.get("data") for one in linked)
    return [_data_path_in(use) for use in uses]


def _data_path_in(use: str) -> str:
    reference, colon, path = use.partition(":")
    return path.removeprefix("./").removesuffix("/") if colon else reference.partition("@")[0]


def _naming(checkpoints: Any, others: Iterable[Any]) -> list[str]:
    """`*` names nothing, and an input such as `*.json` would take along a file of keys."""
    saved = [one for one in _texts([checkpoints]) if re.search(r"[^*?./]", one)]
    return saved + [one for one in _texts(others) if re.match(r"(\./)*\.?[^*?\[./]", one)]


def _table(value: Any) -> Json:
    return value if isinstance(value, dict) else {}


def _texts(values: Iterable[Any]) -> list[str]:
    lists = (value if isinstance(value, list | tuple) else [value] for value in values)
    return [one for each in lists for one in each if isinstance(one, str)]


def is_declared(patterns: Iterable[str], path: str) -> bool:
    """Whether to send a file, or to look into a directory, whose path ends with a slash."""
    names = _names_of(path)
    alternatives = (one for pattern in patterns for one in _expanded(pattern))
    return any(_reaches(_names_of(one), names, path.endswith("/")) for one in alternatives)


def _names_of(path: str) -> list[str]:
    return [name for name in path.split("/") if name not in ("", ".")]


def _expanded(pattern: str) -> list[str]:
    if not (found := ALTERNATIVES.search(pattern)):
        return [pattern]
    start, ends = pattern[: found.start()], _expanded(pattern[found.end() :])
    return [start + choice + end for choice in found[1].split(",") for end in ends]


def _reaches(segments: Sequence[str], names: Sequence[str], is_directory: bool) -> bool:
    if not segments or not names:
        return not segments or is_directory
    first, name = segments[0], names[0]
    # As in a shell, only a literal dot matches a leading dot.
    is_visible = first.startswith(".") or not name.startswith(".")
    is_match = name == first or (is_visible and fnmatchcase(name, first.replace("[^", "[!")))
    if first == "**" and len(segments) > 1:
        is_deeper = is_match and _reaches(segments, names[1:], is_directory)
        return is_deeper or _reaches(segments[1:], names, is_directory)
    return is_match and _reaches(segments[1:], names[1:], is_directory)
