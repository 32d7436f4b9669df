"""The CLI and the package merge downloads with separate code, which must agree."""

import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from file_scenarios import SCENARIOS
from support import BLANKET

PRELUDE = """set -e
put() { text=$1; shift; for to; do mkdir -p "$(dirname "$to")"; printf %s "$text" >"$to"; done; }
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
export GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.org
"""

each_scenario = pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda one: one.name)


def sh(command, cwd="."):
    return subprocess.check_output(["bash", "-c", PRELUDE + command], cwd=cwd, text=True)


def entries_in(directory):
    for path in directory.iterdir():
        name = re.sub(r"~task-\w+~", "~task~", str(path))
        if path.is_symlink():
            yield name, f"-> {os.readlink(path)}"
        elif path.name == ".git":
            yield name, " ".join(sh("git fsck >&2; git log --all --format=%s", directory).split())
        elif path.is_dir():
            yield from list(entries_in(path)) or [(f"{name}/", "")]
        elif not path.name.startswith("blanket.std"):
            yield name + ("*" if os.access(path, os.X_OK) else ""), path.read_text()


def runs_of(scenario):
    """The nodes are on this machine, so the task itself can play the user at the right moment."""
    sh(scenario.before)
    user = f"(cd {shlex.quote(os.getcwd())}\n{scenario.user})"
    for run in range(1, scenario.runs + 1):
        command = f"{PRELUDE}RUN={run}\n{user}\n{scenario.task}"
        yield command, scenario.get.replace("$RUN", str(run))


def judge(scenario, expected, messages):
    assert sorted(entries_in(Path())) == sorted(expected.items())
    sh(scenario.check)
    for words in scenario.told:
        assert words in messages


@each_scenario
def test_cli(scenario, tmp_path_factory, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
    flags = [word for path in scenario.files for word in ("-f", path)]
    flags += [f"--exclude={pattern}" for pattern in scenario.exclude]
    if scenario.changed:
        flags.append("--changed")
    for command, directory in runs_of(scenario):
        words = [BLANKET, "run", *flags, "--get", directory, "--", command]
        ended = subprocess.run(words, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stderr
    judge(scenario, scenario.expected, ended.stderr)


@each_scenario
def test_python(scenario, client, caplog):
    for command, directory in runs_of(scenario):
        task = client.run(command, files=scenario.files).wait()
        task.download(directory, changed=scenario.changed, exclude=scenario.exclude)
    tree = scenario.expected | (scenario.in_python.paths if scenario.in_python else {})
    judge(scenario, {path: text for path, text in tree.items() if text is not None}, caplog.text)
