"""Finds the commit that local files come from, as the CLI's git-status.ts does."""

import os
import re
import subprocess
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from ._errors import Json, log
from ._selection import HOOK_VARIABLES, checkout_of

# A local file, or a directory with the files and links that are sent of it.
type GitSource = tuple[str, Iterable[str]]

# Git may have to hash large files whose times have changed, and a submission must not wait.
STATUS_SECONDS_MAX = 3
# More might not fit into a command line, so Git then looks at the whole checkout.
PATHS_MAX = 100
# Without the second option, Git rewrites the index, which may be one of the files that are sent.
GIT = "git -c core.fsmonitor=false --no-optional-locks --literal-pathspecs"
STATUS = """status --porcelain=v2 -z --branch --no-ahead-behind --no-renames --untracked-files=normal
    --ignored=matching --ignore-submodules=none"""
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
    """The field `git` of each source, if Git can say. It reads each checkout once."""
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
    """The top of the checkout, and the path in it."""
    real = Path(os.path.realpath(local))
    try:
        top = checkout_of(real if real.is_dir() else real.parent)
    except OSError:
        return None
    return (top, "/".join(real.relative_to(top).parts)) if top else None


def _git_lines(top: Path, words: str, paths: list[str]) -> list[str]:
    env = {name: value for name, value in os.environ.items() if name not in HOOK_VARIABLES}
    output = subprocess.run(
        [*GIT.split(), *words.split(), "--", *paths],
        cwd=top,
        # Git would pass over a damaged repository, and report on the one around it.
        env=env | {"GIT_CEILING_DIRECTORIES": str(top.parent)},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=True,
        timeout=STATUS_SECONDS_MAX,
    ).stdout
    return _composed(os.fsdecode(output)).split("\0")


def _cause_of(error: Exception) -> str:
    match error:
        case subprocess.TimeoutExpired():
            return f"git took over {STATUS_SECONDS_MAX} s"
        case subprocess.CalledProcessError():
            complaint = " ".join(error.stderr.decode(errors="replace").split())
            return complaint or f"git failed with {error.returncode}"
        case _:
            return f"git cannot be run: {error}"


@cache
def _warn_once(top: Path, cause: str) -> None:
    log.warning("the Git commit of %s is not recorded (%s)", top, cause)


def _read_status(top: Path, paths: list[str]) -> Status | None:
    try:
        lines = _git_lines(top, STATUS, paths)
        index = _git_lines(top, "ls-files -v -z", paths)
    except (OSError, subprocess.SubprocessError) as error:
        _warn_once(top, _cause_of(error))
        return None
    # `git status` does not look at files with `skip-worktree` (S) or `assume-unchanged` (a-z).
    overlooked = (line[2:] for line in index if re.match(r"[Sa-z] ", line))
    listed = {path for path in overlooked if os.path.exists(top / path)}
    commit, deleted = None, []
    for line in lines:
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
