"""Finds the local job script that a command runs. The node reads its directives."""

import os
import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from ._errors import Json

BYTES_MAX = 64 * 1024
DIRECTIVE = re.compile(r"^\ufeff?[ \t]*#(?:SBATCH|PBS|\$[ \t]*-[A-Za-z])", re.MULTILINE)
# A call such as `A=1 bash -l job.sh`, `./job.sh` or `cd jobs`.
CALL = re.compile(
    r"""(?:^|[\n;&|(])\s*(?:(?:\w+=\S*|sudo|env|exec|nice|nohup|time|then|do)\s+)*"""
    r"""(?:(?P<program>cd|source|\.|(?:\S*/)?(?:ba|da|k|z|t?c)?sh)\s+(?:-\S+\s+)*)?"""
    r"""(?P<path>(?:"[^"]*"|'[^']*'|[^\s;&|()<>"'])+)"""
)


def with_job_script(fields: Json, command: str, sources: Sequence[tuple[str, str]]) -> Json:
    """`sources` are the local path and the destination of each upload."""
    is_ignored = (fields.get("environment") or {}).get("BLANKET_JOB_SCRIPT") == "none"
    if fields["type"] != "bash_task" or "jobScript" in fields or is_ignored:
        return fields
    for script in _scripts_run_by(command):
        for path in _local_paths(script, sources, fields.get("cwd")):
            if text := _read_if_job_script(path):
                return fields | {"jobScript": text}
    return fields


def _scripts_run_by(command: str) -> Iterator[str]:
    directory = ""
    for call in CALL.finditer(command):
        word = re.sub(r""""([^"]*)"|'([^']*)'""", r"\1\2", call["path"])
        path = posixpath.join(directory, os.path.expanduser(word))
        if call["program"] == "cd":
            directory = path
        elif call["program"] or "/" in word:
            yield posixpath.normpath(path)


def _local_paths(script: str, sources: Sequence[tuple[str, str]], cwd: str | None) -> Iterator[str]:
    if cwd or script.startswith("/"):
        yield os.path.join(cwd or "", script)
        return
    for local, destination in sources:
        if destination == script:
            yield local
        elif destination == "." or script.startswith(f"{destination}/"):
            yield os.path.join(local, posixpath.relpath(script, destination))


def _read_if_job_script(path: str) -> str | None:
    # Reading a pipe would take its content away. An upload or the task reports any other problem.
    if os.path.isfile(path):
        with suppress(OSError), open(path, "rb") as file:
            text = file.read(BYTES_MAX).decode(errors="replace").partition("\0")[0]
            return text if DIRECTIVE.search(text) else None
    return None
