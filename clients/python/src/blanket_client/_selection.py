"""Which paths of a directory are uploaded. Follows `client/uploads/selection.ts`.

A directory's path ends with a slash.
"""

import os
import re
import subprocess
import unicodedata
from collections.abc import Callable, Container, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Literal, NamedTuple

from ._errors import BlanketError, log
from ._ignore import Rule, has_negation_in, is_ignored, last_match, parse_rules
from ._settings import read_text

# "pattern" is one in `.blanketignore`, and "wanted" a path that `!` there brings back.
type Verdict = Literal["pattern", "repository", "dotenv", "ignored", "sent", "wanted"]
NAMED_MAX = 5
# They would name another repository than the one that the directory is in.
HOOK_VARIABLES = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")


class LeftOut(NamedTuple):
    path: str
    cause: Verdict


class ByGit(NamedTuple):
    paths: Container[str] = ()
    # None if Git has listed every path.
    rules: Sequence[Rule] | None = None


type Ignored = Literal["nothing", "everything", "if-repository"] | ByGit


@dataclass(frozen=True)
class Scope:
    """The rules for the entries of one directory."""

    gitignore: bool | None
    rules: Sequence[Rule]
    ignored: Ignored
    is_tracked: Callable[[str], bool] = lambda _: False

    def enter(self, directory: Path, prefix: str, has_git: bool, verdict: Verdict) -> Scope:
        is_top = has_git or not prefix
        rules, ignored = self.rules, self.ignored
        if (file := directory / ".blanketignore").exists():
            rules = [*rules, *parse_rules(read_text(file, "UPLOAD_INVALID"), prefix)]
        if verdict == "wanted":
            ignored = _as_if_named(self.gitignore)
        elif verdict == "ignored":
            ignored = "everything"
        if ignored == "if-repository":
            ignored = ByGit() if has_git else "nothing"
        if isinstance(ignored, ByGit):
            ignored = _ignored_in(directory, prefix, has_git, ignored)
        is_tracked = tracker(directory, prefix) if is_top else self.is_tracked
        return replace(self, rules=rules, ignored=ignored, is_tracked=is_tracked)

    def judge(self, path: str) -> Verdict:
        bare, is_directory = path.removesuffix("/"), path.endswith("/")
        match = last_match(self.rules, bare, is_directory)
        if match and not match.is_negated:
            return "pattern"
        if match and self.gitignore is not True:
            return "wanted"
        name = bare.rpartition("/")[2]
        if kind := private_kind(name, is_directory, lambda: bool(match) or self.is_tracked(path)):
            return kind
        if isinstance(self.ignored, str):
            return "ignored" if self.ignored == "everything" else "sent"
        paths, rules = self.ignored
        if _composed(path) in paths or (rules and is_ignored(rules, bare, is_directory)):
            return "ignored"
        return "sent"

    def has_wanted_in(self, directory: str) -> bool:
        """Whether to look into a directory that Git ignores."""
        return self.gitignore is not True and has_negation_in(self.rules, directory)


def top_scope(gitignore: bool | None, is_current: bool, rules: Sequence[Rule]) -> Scope:
    follows_git = is_current if gitignore is None else gitignore
    return Scope(gitignore, rules, ByGit(rules=[]) if follows_git else _as_if_named(gitignore))


def _as_if_named(gitignore: bool | None) -> Ignored:
    return "nothing" if gitignore is False else "if-repository"


def left_out_of(root: Path) -> Callable[[str], bool]:
    """Tells whether an upload of `root` leaves out a path, unless something names it."""

    @cache
    def scope_of(prefix: str) -> Scope | None:
        directory = root / prefix
        verdict: Verdict = "sent"
        outer: Scope | None = top_scope(None, root == Path(os.path.realpath(".")), [])
        if prefix:
            outer = scope_of(_prefix_of(prefix))
            verdict = outer.judge(prefix) if outer else "ignored"
        if outer is None or verdict not in ("sent", "wanted"):
            return None
        return outer.enter(directory, prefix, os.path.lexists(directory / ".git"), verdict)

    def is_left_out(path: str) -> bool:
        scope = scope_of(_prefix_of(path))
        return scope is None or scope.judge(path) not in ("sent", "wanted")

    return is_left_out


def _prefix_of(path: str) -> str:
    return path[: path.rfind("/", 0, -1) + 1]


def private_kind(name: str, is_directory: bool, is_tracked: Callable[[], bool]) -> Verdict | None:
    """A directory named `.env` is usually a virtual environment."""
    if name == ".git":
        return "repository"
    is_dotenv = not is_directory and (name == ".env" or name.startswith(".env."))
    return "dotenv" if is_dotenv and not is_tracked() else None


def left_out_text(left_out: Iterable[LeftOut]) -> str:
    """Names what no `.blanketignore` has asked to leave out, private files and short paths first."""
    named = sorted(
        (one for one in left_out if one.cause != "pattern"),
        key=lambda one: one.path[:-1].count("/") + 1 if one.cause == "ignored" else 0,
    )
    more = f" and {len(named) - NAMED_MAX:,} more" if len(named) > NAMED_MAX else ""
    names = [one.path if one.path.isprintable() else repr(one.path) for one in named[:NAMED_MAX]]
    return ", ".join(names) + more


def tracker(directory: Path, prefix: str = "") -> Callable[[str], bool]:
    """Tells whether Git tracks a dotenv file below `directory`. If Git cannot say, it does not."""

    @cache
    def tracked() -> set[str]:
        listed = _git(directory, "ls-files -z -- *.env *.env.*")
        return set(_paths_of(listed.stdout)) if listed and listed.returncode == 0 else set()

    return lambda path: _composed(path.removeprefix(prefix)) in tracked()


def _ignored_in(directory: Path, prefix: str, has_git: bool, outer: ByGit) -> ByGit:
    if (has_git or not prefix) and (paths := _ask_git(directory)) is not None:
        return ByGit({_composed(prefix) + path for path in paths})
    # The patterns of a repository do not reach into another one.
    above = _git_rules(directory / ".git/info/exclude", prefix) if has_git else outer.rules
    if above is None:
        return outer
    return ByGit(outer.paths, [*above, *_git_rules(directory / ".gitignore", prefix)])


def _git_rules(file: Path, prefix: str) -> list[Rule]:
    return parse_rules(read_text(file, "UPLOAD_INVALID"), prefix) if file.is_file() else []


def _ask_git(directory: Path) -> list[str] | None:
    """The paths that Git ignores. None if the `.gitignore` files in the directory must decide."""
    listed = _git(directory, "ls-files -z --others --ignored --exclude-standard --directory")
    if listed is None:
        if not os.path.exists(directory / ".git") and checkout_of(directory.resolve()):
            raise _unknown_patterns(directory, "git cannot be run")
        return None
    paths = _paths_of(listed.stdout)
    if listed.returncode == 0 and paths != ["./"]:
        # Git also lists a directory that no pattern matches, if all of its files are listed after it.
        pairs = zip(paths, [*paths[1:], ""], strict=False)
        return [path for path, after in pairs if not (path[-1] == "/" and after.startswith(path))]
    # Git exits with the same code for every failure.
    if listed.returncode != 0 and checkout_of(directory.resolve()) is None:
        return None
    # Some versions of git fail below an ignored directory.
    if listed.returncode != 0:
        checked = _git(directory, "check-ignore -q .")
        if checked is None or checked.returncode != 0:
            complaint = " ".join(listed.stderr.decode(errors="replace").split())
            raise _unknown_patterns(directory, complaint)
    log.warning("git ignores all of %s, so only the ignore files inside it apply", directory)
    return None


def checkout_of(directory: Path) -> Path | None:
    """Searches as Git does: upwards, on one file system, and up to the first `.git` that is a file."""
    place, parent = directory / ".git", directory.parent
    if os.path.isfile(place):
        found = re.match(r"gitdir: ([^\r\n]+)", os.fsdecode(place.read_bytes()))
        return directory if found and os.path.exists(directory / found[1] / "HEAD") else None
    if all(os.path.exists(place / name) for name in ("HEAD", "objects", "refs")):
        return directory
    if parent == directory or parent.stat().st_dev != directory.stat().st_dev:
        return None
    return checkout_of(parent)


def _git(directory: Path, words: str) -> subprocess.CompletedProcess[bytes] | None:
    env = {name: value for name, value in os.environ.items() if name not in HOOK_VARIABLES}
    command = ["git", "-c", "core.fsmonitor=false", *words.split()]
    try:
        return subprocess.run(
            command,
            cwd=directory,
            env=env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
        )
    except OSError:
        return None


def _paths_of(output: bytes) -> list[str]:
    return [path for path in _composed(os.fsdecode(output)).split("\0") if path]


def _composed(path: str) -> str:
    """Git composes names on macOS, where the disk may not."""
    return unicodedata.normalize("NFC", path)


def _unknown_patterns(directory: Path, why: str) -> BlanketError:
    return BlanketError(
        f"cannot tell which files git ignores in {directory} ({why}); "
        "fix that, or send them too with gitignore=False.",
        "UPLOAD_INVALID",
    )
