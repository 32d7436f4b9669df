"""Decides what a download leaves out. The node's `core/output/exclude.ts` has the same rules."""

import json
import os
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from ._errors import log
from ._git import is_in_repository
from ._uploads import RESERVED

# A directory with one of these files is a virtual environment, of Python or of conda.
MARKERS = ("pyvenv.cfg", "conda-meta/history")
# After `python -m venv .`, these stand among the results.
PARTS_AT_TOP = ("bin", "conda-meta", "include", "lib", "lib64", "pyvenv.cfg")
PATTERNS_BYTES_MAX = 2000

EXCLUDED = "it is excluded"
ENVIRONMENT = "a virtual environment works only where it was made"
PROTECTED = "a download never changes your virtual environment"


def read_patterns(given: str | Iterable[str]) -> list[str]:
    patterns = [given] if isinstance(given, str) else list(given)
    for pattern in patterns:
        if not isinstance(pattern, str):
            raise TypeError(f"exclude has {pattern!r}; pass strings")
        if advice := _problem_of(pattern):
            raise ValueError(f"exclude has {pattern!r}; {advice}")
    if not fits_in_request(patterns):
        raise ValueError(f"exclude has more than {PATTERNS_BYTES_MAX} bytes; use wildcards")
    return patterns


def fits_in_request(patterns: Sequence[str]) -> bool:
    text = json.dumps(patterns, ensure_ascii=False, separators=(",", ":"))
    return len(text.encode()) <= PATTERNS_BYTES_MAX


def _problem_of(pattern: str) -> str | None:
    names = _names_of(pattern)
    if not names or ".." in names:
        return "name something inside the task's directory, such as .venv or *.ckpt"
    if pattern.startswith("!"):
        return "a pattern cannot be negated, so name only what to leave out"
    if "\\" in pattern:
        return "separate directories with /, and write a literal * as [*]"
    return None


def _names_of(pattern: str) -> list[str]:
    return [name for name in pattern.split("/") if name not in ("", ".")]


def _segments_of(pattern: str) -> list[str]:
    names = _names_of(pattern)
    if names[-1] == "**":
        names.append("*")
    return names if "/" in pattern[:-1] else ["**", *names]


def in_each_folder(pattern: str) -> str:
    """The same pattern for the tarball of a pack, which has a folder for each item."""
    return "/".join(["*", *_segments_of(pattern)]) + ("/" if pattern.endswith("/") else "")


def is_excludable(path: str) -> bool:
    """A repository is left out as a whole or not at all: a missing ref would count as deleted."""
    return path not in RESERVED and not is_in_repository(path)


def outermost_match(patterns: Sequence[str], path: str, is_directory: bool) -> str | None:
    """The path or a directory above it. A directory ends with a slash."""
    names = _names_of(path)
    depths = [
        depth
        for pattern in patterns
        for depth in _matching_depths(pattern, names)
        if is_directory or depth < len(names) or not pattern.endswith("/")
    ]
    if not depths or not is_excludable(match := "/".join(names[: min(depths)])):
        return None
    return f"{match}/" if is_directory or min(depths) < len(names) else match


def _matching_depths(pattern: str, names: list[str]) -> list[int]:
    depths = [0]
    for segment in _segments_of(pattern):
        if segment == "**":
            depths = list(range(min(depths, default=len(names)), len(names)))
        else:
            depths = [at + 1 for at in depths if at < len(names) and _matches(names[at], segment)]
    return depths


def _matches(name: str, segment: str) -> bool:
    return name == segment or fnmatchcase(name, segment.replace("[^", "[!"))


def is_environment(path: Path) -> bool:
    return any(os.path.exists(f"{path}/{marker}") for marker in MARKERS)


def size_of(path: Path) -> int:
    return sum(one.stat().st_size for one in (path, *path.rglob("*")) if one.is_file())


def size_text(size: int) -> str:
    power = (len(str(size)) - 1) // 3
    value = size / 1000**power
    number = str(int(value)) if power == 0 or value >= 20 else f"{value:.1f}"
    return f"{number} {('B', 'KB', 'MB', 'GB', 'TB', 'PB', 'EB')[power]}"


def warn_of_environments(sizes: dict[Path, int]) -> None:
    """One line for all that have the same name."""
    for name in sorted({path.name for path in sizes}):
        paths = [path for path in sizes if path.name == name]
        size = size_text(sum(sizes[path] for path in paths))
        if len(paths) == 1:
            message = "downloaded the virtual environment %s (%s); exclude=%r leaves it out"
            log.warning(message, paths[0], size, [name])
        else:
            message = "downloaded %d virtual environments (%s in all); exclude=%r leaves them out"
            log.warning(message, len(paths), size, [name])
