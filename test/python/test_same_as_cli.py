"""The CLI and the package merge downloads with separate code, which must agree."""

import json
import os
import re
import shlex
import subprocess
import tomllib
from contextlib import nullcontext
from pathlib import Path

import pytest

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
        elif not path.name.startswith(("blanket.std", "items.tsv", "blanket.items.csv")):
            yield name + ("*" if os.access(path, os.X_OK) else ""), path.read_text()


def runs_of(scenario):
    """The nodes are on this machine, so the task itself can play the user at the right moment."""
    sh(scenario.before)
    for run in range(1, scenario.runs + 1):
        if run > 1:
            os.chdir(sh(scenario.between).strip() or ".")
        user = f"(cd {shlex.quote(os.getcwd())}\n{scenario.user})"
        command = f"{PRELUDE}RUN={run}\n{user}\n{scenario.task}"
        array = scenario.arrays[run - 1] if scenario.arrays else ""
        yield command, scenario.get.replace("$RUN", str(run)), array, run == scenario.runs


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
    if scenario.checkpoint:
        flags.append(f"--checkpoint={scenario.checkpoint}")
    for command, directory, array, is_last in runs_of(scenario):
        group = ["--array", array] if array else []
        words = [BLANKET, "run", *flags, *group, "--get", directory, "--", command]
        ended = subprocess.run(words, capture_output=True, text=True)
        assert ended.returncode == int(is_last and scenario.fails), ended.stderr
    judge(scenario, scenario.expected, ended.stderr)


@each_scenario
def test_python(scenario, client, caplog):
    fails = scenario.fails or (scenario.in_python and scenario.in_python.fails)
    for command, directory, array, is_last in runs_of(scenario):
        options = {"array": {"range": array}} if array else {}
        task = client.run(
            command, files=scenario.files, checkpoint_paths=scenario.checkpoint, **options
        ).wait()
        with pytest.raises(BlanketError) if fails and is_last else nullcontext() as raised:
            task.download(directory, changed=scenario.changed, exclude=scenario.exclude)
    assert not raised or raised.value.code == "DOWNLOAD_FAILED"
    messages = caplog.text + (str(raised.value) if raised else "")
    tree = scenario.expected | (scenario.in_python.paths if scenario.in_python else {})
    judge(scenario, {path: text for path, text in tree.items() if text is not None}, messages)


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
    if "data" in case:
        client.put_data("cats", "a")
    words = [word.partition(":") for word in case.get("files", ["."])]
    options = {
        "files": {path: to or path for path, _, to in words},
        "gitignore": case.get("gitignore"),
        "checkpoint_paths": case.get("checkpoints"),
        "outputs": case.get("outputs"),
        "data": case.get("data"),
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


def test_both_clients_recognize_a_directory_that_the_other_wrote_before_it_moved(client):
    sh("put x p/a; put model p/.gitignore")
    os.chdir("p")
    for number in range(2):
        words = [BLANKET, "run", "-f", ".", "--get", ".", "--", "echo cli >>model"]
        subprocess.run(words, check=True)
        os.rename(os.getcwd(), f"../q{number}")
        client.run("echo python >>model", files=".").wait().download(".")
        os.rename(os.getcwd(), "../p")
    assert Path("model").read_text().split() == ["cli", "python"] * 2


def test_the_paths_that_a_type_names_are_sent(client):
    sh("put x p/a p/ckpt/last p/data/1.fq p/key; put $'ckpt\\ndata\\nkey' p/.gitignore")
    Path("named.toml").write_text(f"""
        steps.list = {{ command = {json.dumps(LIST)}, checkpoint_paths = ["ckpt/"] }}
        steps.other = {{ command = "true", uses = ["data/"] }}""")
    subprocess.run([BLANKET, "apply", "named.toml"], check=True)
    os.chdir("p")
    for type in ("named", "../named.toml"):
        cli = subprocess.check_output([BLANKET, "submit", type, "-f", ".", "--follow"], text=True)
        for listed in (cli, client.submit(type, files=".").wait().logs()):
            assert set(re.findall(r"ckpt/last|data/1.fq|key", listed)) == {"ckpt/last", "data/1.fq"}
