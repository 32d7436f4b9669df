"""The CLI and the package merge downloads with separate code, which must agree."""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
import tomllib

from blanket_client import BlanketError, Executor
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
def test_cli(scenario):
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


UPLOADS = tomllib.loads((Path(__file__).parents[1] / "support/upload-scenarios.toml").read_text())
LIST = r"find . -type f ! -name 'blanket.*' ! -name .gitignore -printf '%P\0'"


@pytest.mark.parametrize("case", UPLOADS["case"], ids=lambda one: one["name"])
def test_upload(case, client, caplog, monkeypatch, tmp_path):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "gitconfig"))
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    subprocess.run(["sh", "-c", UPLOADS["prelude"] + case["before"]], check=True)
    monkeypatch.chdir(case.get("cwd", "p"))
    for name, value in case.get("env", {}).items():
        monkeypatch.setenv(name, value)
    if case.get("without_git"):
        monkeypatch.setenv("PATH", str(tmp_path))
    words = [word.partition(":") for word in case.get("files", ["."])]
    options = {
        "files": {path: to or path for path, _, to in words},
        "gitignore": case.get("gitignore"),
    }
    if case.get("refused"):
        with pytest.raises(BlanketError) as refusal:
            client.run(LIST, **options)
        assert refusal.value.code == "UPLOAD_INVALID"
        messages = str(refusal.value)
    else:
        assert sorted(client.run(LIST, **options).wait().logs().split("\0")[:-1]) == case["sent"]
        messages = caplog.text
        with Executor(client=client, **options) as executor:
            listed = executor.submit(subprocess.check_output, LIST, shell=True, text=True).result()
        own = [path for path in listed.split("\0")[:-1] if not path.startswith(".blanket/")]
        assert sorted(own) == case["sent"]
    for told in case.get("told", ()):
        assert told in messages


def test_included_files_lack_private_ones(client, caplog):
    sh("put x a .env.example; git init -q; git add .; put key .env d/.env.local .env.named")
    Path("job.toml").write_text(
        f"command = {json.dumps(LIST)}\nfiles_to_include = [['.'], ['.env.named']]"
    )
    cli = subprocess.check_output([BLANKET, "submit", "./job.toml", "--follow"], text=True)
    for listed in (cli, client.submit("./job.toml").wait().logs()):
        assert sorted(listed.split("\0")[:-1]) == [".env.example", ".env.named", "a"]
    assert "d/.env.local" in caplog.text


def test_both_clients_send_the_ignored_results_of_the_other(client):
    sh("put x a; put model .gitignore")
    for _ in range(2):
        subprocess.run(
            [BLANKET, "run", "-f", ".", "--get", ".", "--", "echo cli >>model"], check=True
        )
        client.run("echo python >>model", files=".").wait().download(".")
    assert Path("model").read_text().split() == ["cli", "python"] * 2
