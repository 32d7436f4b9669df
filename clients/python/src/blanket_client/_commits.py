"""Finds the commit that local files come from, as the CLI's git-status.ts does."""

import os
import re
import subprocess
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ._errors import Json
from ._selection import HOOK_VARIABLES

# A local file, or a directory with the files and links that are sent of it.
type GitSource = tuple[str, Iterable[str]]

# Git may have to hash large files whose times have changed, and a submission must not wait.
STATUS_SECONDS_MAX = 3
# More might not fit into a command line, so Git then looks at the whole checkout.
PATHS_MAX = 100
# Without the second option, Git rewrites the index, which may be one of the files that are sent.
STATUS = """git -c core.fsmonitor=false --no-optional-locks --literal-pathspecs status
    --porcelain=v2 -z --branch --no-ahead-behind --no-renames --untracked-files=normal
    --ignored=matching --ignore-submodules=none --"""
# The number of fields before the path, by the kind of the line. See git-status(1).
FIELD_COUNTS = {"1": 8, "u": 10, "?": 1, "!": 1}


@dataclass(frozen=True)
class Status:
    commit: str
    # Changed, untracked or ignored. A directory stands for all that is in it.
    listed: set[str]
    deleted: list[str]

    def state_of(self, inner: str, sent: Iterable[str]) -> Json:
        prefix = f"{inner}/" if inner else ""
        inside = (prefix + _composed(path) for path in sent if path)
        paths = [inner, *inside] if self.listed else []
        is_modified = any(path.startswith(prefix) for path in self.deleted) or any(
            part in self.listed for path in paths for part in _with_parents(path)
        )
        return {"commit": self.commit} | ({"isModified": True} if is_modified else {})


def git_states(sources: Sequence[GitSource]) -> list[Json | None]:
    """The field `git` of each source, if Git can say. It runs Git once for each checkout."""
    places = [_place_of(local) for local, _ in sources]
    by_top: dict[Path, list[str]] = {}
    for top, inner in filter(None, places):
        by_top.setdefault(top, []).append(inner or ".")
    statuses = {
        top: _read_status(top, paths if len(paths) <= PATHS_MAX else ["."])
        for top, paths in by_top.items()
    }
    return [
        status.state_of(_composed(place[1]), sent)
        if place and (status := statuses[place[0]])
        else None
        for place, (_, sent) in zip(places, sources, strict=True)
    ]


def git_state_of_all(files: Sequence[str]) -> Json | None:
    """One state for a file and those that it includes, which may be in another checkout."""
    first, *others = git_states([(file, ()) for file in files])
    if first is None or all(state == {"commit": first["commit"]} for state in others):
        return first
    return first | {"isModified": True}


def _place_of(local: str) -> tuple[Path, str] | None:
    """The top of the checkout, and the path in it. In a worktree, `.git` is a file."""
    real = Path(os.path.realpath(local))
    for top in (real, *real.parents):
        if os.path.exists(top / ".git"):
            return top, "/".join(real.relative_to(top).parts)
    return None


def _read_status(top: Path, paths: list[str]) -> Status | None:
    env = {name: value for name, value in os.environ.items() if name not in HOOK_VARIABLES}
    try:
        output = subprocess.run(
            [*STATUS.split(), *paths],
            cwd=top,
            env=env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=True,
            timeout=STATUS_SECONDS_MAX,
        ).stdout
    except OSError, subprocess.SubprocessError:
        return None
    commit, listed, deleted = None, set(), []
    for line in _composed(os.fsdecode(output)).split("\0"):
        if found := re.fullmatch(r"# branch\.oid ([0-9a-f]{40}|[0-9a-f]{64})", line):
            commit = found[1]
        elif count := FIELD_COUNTS.get(line[:1]):
            path = line.split(" ", count)[-1].removesuffix("/")
            listed.add(path)
            if re.match(r"[1u] .?D", line):
                deleted.append(path)
    return Status(commit, listed, deleted) if commit else None


def _with_parents(path: str) -> Iterator[str]:
    while path:
        yield path
        path = path.rpartition("/")[0]


def _composed(path: str) -> str:
    """Git composes names on macOS, where the disk may not."""
    return unicodedata.normalize("NFC", path)
