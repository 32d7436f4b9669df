"""A link keeps its text, and must stay inside its tree. This mirrors src/archive/inner-link.ts."""

import os
import stat
from collections.abc import Callable
from pathlib import Path

# Linux follows no more links in one path.
HOPS_MAX = 40
NAMES_MAX = 256
# Windows marks a junction with this bit, and otherwise shows it as a directory.
NAME_SURROGATE = 0x20000000


def read_link(path: Path) -> str | None:
    """The text with forward slashes, or None if there is no link."""
    try:
        seen = path.lstat()
    except OSError:
        return None
    if not stat.S_ISLNK(seen.st_mode) and not getattr(seen, "st_reparse_tag", 0) & NAME_SURROGATE:
        return None
    return os.readlink(path).replace(os.sep, "/").removeprefix("//?/" if os.name == "nt" else "")


def names_of(path: str) -> list[str]:
    return [name for name in path.split("/") if name not in ("", ".")]


def inner_text(root: Path, path: str, text: str) -> str | None:
    """The text that works wherever the absolute `root` moves, or None if it starts outside.

    It changes only if it is absolute, or leaves the root and comes back.
    """
    if not text or "\0" in text:
        return None
    top = names_of(root.as_posix())
    spine = top + names_of(path)[:-1]
    was_outside = os.path.isabs(text)
    at, rest = 0 if was_outside else len(spine), text.split("/")
    while rest and rest[0] in ("", ".", "..", *spine[at : at + 1]):
        name = rest.pop(0)
        if name not in ("", "."):
            at = max(at - 1, 0) if name == ".." else at + 1
        was_outside |= at < len(top)
    if at < len(top):
        return None
    if not was_outside:
        return text
    return "/".join([".."] * (len(spine) - at) + rest) or "."


def stays_inside(root: Path, path: str, text: str, link_at: Callable[[str], str | None]) -> bool:
    """Resolves a link as the kernel does, up to its last `..`. Each link answers for itself."""
    place, rest = names_of(path), list[str]()
    found: str | None = text
    hops = names = 0
    while True:
        if found is not None:
            if (inner := inner_text(root, "/".join(place), found)) is None or hops > HOPS_MAX:
                return False
            place.pop()
            rest = names_of(inner) + rest
            hops += 1
        if ".." not in rest:
            return True
        name = rest.pop(0)
        names += 1
        if names > NAMES_MAX or (name == ".." and not place):
            return False
        place = place[:-1] if name == ".." else [*place, name]
        found = None if name == ".." else link_at("/".join(place))
