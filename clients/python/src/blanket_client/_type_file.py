"""Turns a type's file and its included files into uploads, as `blanket submit ./flow.toml` does."""

import glob
import json
import os
import posixpath
import re
import tomllib
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

from ._blobs import blob_of
from ._commits import git_state_of_all
from ._errors import BlanketError, Json, log
from ._ignore import Rule, is_ignored, parse_rules
from ._selection import private_kind, tracker
from ._settings import read_text
from ._uploads import LocalPath, Upload, bundle
from ._windows import with_slashes

FILE_PATH = ".blanket/type.toml"
INCLUDES_DIRECTORY = ".blanket/includes"
NAME_LENGTH_MAX = 128 - len("./.toml")
USE_CLI = "or use `blanket submit`"
# The file's parts, stdin, lists of items and the outputs of other tasks.
ADDED_BY_BLANKET = re.compile(r"\.blanket/|blanket\.(stdin|inputs)|blanket-items|inputs/")


def is_path(type: LocalPath) -> bool:
    return not isinstance(type, str) or "/" in with_slashes(type)


def read_type_file(path: LocalPath) -> tuple[str, list[Upload]]:
    """The task's `type`, and its uploads. The node checks the file's other keys."""
    file = Path(path)
    if file.suffix.lower() != ".toml":
        raise _invalid(file, f"it is not a .toml file; pass one, {USE_CLI}")
    text = read_text(file, "TYPE_INVALID")
    included: dict[str, str] = {}
    for pair in _includes(file, text):
        included.update(_matches(file, *pair))
    content = text.encode(errors="surrogateescape")
    git = git_state_of_all([str(file), *included.values()])
    own = Upload(FILE_PATH, blob_of(lambda: [content]), git=git)
    stem = re.sub(r"^[-.]|[^\w.-]+", "_", file.stem, flags=re.ASCII)[:NAME_LENGTH_MAX]
    return f"./{stem}.toml", [own, *bundle(INCLUDES_DIRECTORY, included)]


def warn_of_unsent(task: Json, is_file_sent: bool) -> None:
    """Says which edits a retry does not have. Follows `cli/type-file/retry.ts`."""
    name, cwd = task["type"], task.get("cwd")
    paths = dict.fromkeys(file["path"] for file in task["files"])
    if not is_file_sent:
        has_includes = not cwd and any(path.startswith(INCLUDES_DIRECTORY) for path in paths)
        what = f"{name} and its included files" if has_includes else name
        log.warning("this retry uses %s as last sent; to use edits, pass its path to retry()", what)
    if own := [f'"{path}"' for path in paths if not ADDED_BY_BLANKET.match(path)]:
        what = f"the upload{'s' * (len(own) > 1)} {', '.join(own)}"
        log.warning("this retry uses %s as last sent; `blanket retry -f` sends edits", what)


def is_workflow(task: Json) -> bool:
    return bool(task.get("group") and task["group"]["kind"] == "workflow")


def read_keys(path: LocalPath) -> Json | None:
    file = Path(path)
    try:
        return _parse(file, read_text(file, "TYPE_INVALID"))
    except BlanketError:
        # The node reports bad syntax.
        return None


def check_related(path: LocalPath, steps: list[Json]) -> None:
    """Many projects have a flow.toml, and the wrong one would drop all of the run's steps."""
    file, keys = Path(path), read_keys(path)
    own = None if keys is None else keys.get("steps", {})
    if steps and isinstance(own, dict) and not any(step["name"] in own for step in steps):
        raise _invalid(file, "it shares no step with this run; use submit() to start a new run")


def explain_bare_name(error: BlanketError, name: str) -> BlanketError:
    if error.code != "TYPE_UNKNOWN" or not name.lower().endswith(".toml"):
        return error
    message = f"there is no task type {name}; to submit the file, write './{name}'."
    return BlanketError(message, error.code, error.details)


def _includes(file: Path, text: str) -> list[tuple[str, ...]]:
    if "files_to_include" not in text:
        return []
    document = _parse(file, text)
    steps = document.get("steps")
    tables = [document, *(steps.values() if isinstance(steps, dict) else ())]
    lists = [table.get("files_to_include", []) for table in tables if isinstance(table, dict)]
    for flat in lists:
        if flat and isinstance(flat, list) and all(isinstance(one, str) for one in flat):
            line = json.dumps([[one] for one in flat], ensure_ascii=False)
            raise _invalid(file, f"write files_to_include as pairs: files_to_include = {line}")
    if not all(isinstance(pairs, list) and all(map(_is_pair, pairs)) for pairs in lists):
        raise _invalid(file, 'write files_to_include as pairs, such as [["data/*.csv", "input"]]')
    return list(dict.fromkeys((*pair, ".")[:2] for pairs in lists for pair in pairs))


def _is_pair(pair: Any) -> bool:
    return isinstance(pair, list) and [type(one) for one in pair] in ([str], [str, str])


def _parse(file: Path, text: str) -> Json:
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise _invalid(file, f"{error}; fix that, {USE_CLI}") from None


def _matches(file: Path, pattern: str, destination: str) -> Iterator[tuple[str, str]]:
    """Destinations and their local files. Follows `config/task-type/match-includes.ts`."""
    for path in (pattern, destination):
        if re.match("[/~]|[A-Za-z]:", path) or ".." in re.split(r"[/\\]", path):
            raise _invalid(file, f"files_to_include has {path}; use a relative path without ..")
    if re.search(r"[\[\]{}!()\\]", pattern):
        raise _invalid(
            file, f"Python matches only *, ** and ?, not {pattern}; use those, {USE_CLI}"
        )
    if not pattern:
        raise _invalid(file, "files_to_include has an empty pattern; remove it")
    leaves_out = _filter(file, pattern)
    if posixpath.normpath(pattern) == ".":
        yield from _files_at(file.parent, destination, leaves_out)
        return
    parts = pattern.split("/")
    wild = next((at for at, part in enumerate(parts) if re.search("[*?]", part)), -1)
    fixed = "/".join(parts[:wild]) or "."
    if wild < 0 and not os.path.lexists(file.parent / pattern):
        message = f"files_to_include lists {pattern}, which does not exist in {file.parent}."
        raise BlanketError(message, "FILE_UNKNOWN")
    for match in glob.iglob(pattern, root_dir=file.parent, recursive=True):
        if leaves_out(file.parent / match):
            continue
        below = posixpath.relpath(with_slashes(match), fixed)
        # Python and Node.js follow different links.
        if any((file.parent / fixed / one).is_symlink() for one in list(Path(below).parents)[:-1]):
            raise _invalid(file, f"{pattern} reaches {match} through a link; name it, {USE_CLI}")
        local = file.parent / match
        if "**" not in pattern or not local.is_dir():
            yield from _files_at(local, posixpath.join(destination, below), leaves_out)


def _filter(file: Path, pattern: str) -> Callable[[Path], bool]:
    """Tells what to leave out. Follows `cli/type-file/includes.ts`."""
    root = file.parent

    @cache
    def rules_for(directory: Path) -> list[Rule]:
        outer = [] if directory == root else rules_for(directory.parent)
        own = directory / ".blanketignore"
        prefix = "".join(f"{name}/" for name in directory.relative_to(root).parts)
        text = read_text(own, "UPLOAD_INVALID") if own.exists() else ""
        return outer + parse_rules(text, prefix)

    tracker_in = cache(tracker)

    def is_tracked(path: Path) -> bool:
        top = next(one for one in path.parents if one == root or os.path.exists(one / ".git"))
        return tracker_in(top)(path.relative_to(top).as_posix())

    @cache
    def leaves_out(path: Path) -> bool:
        if path == root:
            return False
        if leaves_out(path.parent):
            return True
        if path.name in pattern.split("/"):
            return False
        if path.name == "__pycache__" or path == file:
            return True
        is_directory = path.is_dir() and not path.is_symlink()
        if is_ignored(rules_for(path.parent), path.relative_to(root).as_posix(), is_directory):
            return True
        if private_kind(path.name, is_directory, lambda: is_tracked(path)):
            log.warning("leaving out %s; to send it, name it in files_to_include", path)
            return True
        if is_environment := os.path.exists(path / "pyvenv.cfg"):
            log.warning("leaving out %s, because a virtual environment cannot move", path)
        return is_environment

    return leaves_out


def _files_at(
    local: Path, destination: str, leaves_out: Callable[[Path], bool]
) -> Iterator[tuple[str, str]]:
    if local.is_dir():
        for child in local.iterdir():
            if not leaves_out(child) and not (child.is_symlink() and child.is_dir()):
                yield from _files_at(child, posixpath.join(destination, child.name), leaves_out)
    elif local.is_file():
        yield posixpath.normpath(destination), str(local)
    elif local.is_symlink() and not local.exists():
        raise BlanketError(f"cannot include {local}: it is a link to nothing.", "FILE_UNKNOWN")


def _invalid(file: Path, problem: str) -> BlanketError:
    return BlanketError(f"cannot submit {file}: {problem}.", "TYPE_INVALID")
