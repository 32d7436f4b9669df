"""What files mean after the way there and back: times, links, holes and the user's own work."""

import errno
import io
import mmap
import os
import random
import subprocess
import tarfile
import time
from pathlib import Path

import pytest

from blanket_client import BlanketError, Executor, _blobs, _client
from blanket_client._download import report, unpack
from blanket_client._merge import Merge
from blanket_client._uploads import Scan
from support import write

NAMES = ["a", "b", "c d", "é", "caf\udce9", "-x", "new\nline", "q?*", "back\\slash", "n" * 200]
GIT = "git -c user.name=a -c user.email=a@example.com -c gc.autoDetach=false"


def sh(command):
    return subprocess.check_output(command, shell=True, text=True)


def date(path, ms):
    os.utime(path, ns=(ms * 10**6, ms * 10**6), follow_symlinks=False)


def random_tree(chance, root):
    root.mkdir()
    directories, paths = [root], []
    for _ in range(60):
        path, kind = chance.choice(directories) / chance.choice(NAMES), chance.random()
        if os.path.lexists(path):
            continue
        if kind < 0.25:
            path.mkdir()
            directories.append(path)
        elif kind < 0.5:
            target = os.path.relpath(chance.choice(directories + paths), path.parent)
            os.symlink(chance.choice(["{}", "./{}", ".//{}/", "{}/gone"]).format(target), path)
        else:
            with open(path, "wb") as file:
                for _ in range(chance.randrange(3)):
                    file.write(chance.randbytes(chance.randrange(5000)))
                    file.seek(chance.choice([0, 0, 100, 300_000]), os.SEEK_CUR)
                file.truncate()
            path.chmod(chance.choice([0o644, 0o755, 0o600]))
        paths.append(path)
    for path in paths:
        date(path, chance.choice([0, 315_532_800_000, *chance.sample(range(16 * 10**11), 8)]))
    return paths


def described(path):
    seen = path.lstat()
    content = os.readlink(path) if path.is_symlink() else path.is_file() and path.read_bytes()
    return seen.st_mode, seen.st_mtime_ns, content


def test_random_trees_come_back_as_they_are(client):
    chance = random.Random(int(os.environ.get("BLANKET_SEED", 1)))
    trees = [Path(f"tree{number}") for number in range(4)]
    paths = [path for tree in trees for path in random_tree(chance, tree)]
    write({"single": "x"})
    for path in ["single", *trees]:
        date(path, 1_234_567_890_123)
    out = client.run("true", files=[*trees, "single"]).wait().download("out")
    for path in [*trees, *paths, Path("single")]:
        assert described(out / path) == described(path), path
        assert (out / path).lstat().st_blocks <= path.lstat().st_blocks + 64, path


def test_touching_a_file_sends_no_content_and_keeps_the_key(relay):
    client = _client.Client(relay.url)
    write({"tree/a": "unique content", "single": "unique content too"})
    first = client.run("true", files=["tree", "single"], key="touched")
    for path in ("tree/a", "single"):
        date(path, 5000)
    assert client.run("true", files=["tree", "single"], key="touched").id == first.id
    assert relay.sent.count(b"unique content") == 2


@pytest.mark.parametrize("older", ["this node", "another node"])
def test_an_older_node_gets_no_times(client, monkeypatch, caplog, older):
    real = _client.ask
    refusal = {
        "error": "old",
        "code": "FEATURE_UNSUPPORTED",
        "details": {"features": ["file-times"]},
    }

    def has_times(body):
        return any(one.keys() & {"times", "modifiedAt"} for one in body.get("uploads", ()))

    def ask(node, method, path, body=None, *rest):
        if path == "/blob/missing" and older == "this node":
            return real(node, method, path, body) | {"keepsTimes": None}
        if path == "/task/" and isinstance(body, list):
            return [
                refusal if has_times(b) else {"task": real(node, method, path, b)} for b in body
            ]
        if path == "/task/" and has_times(body):
            assert older == "another node"
            raise _client.refusal(refusal)
        return real(node, method, path, body, *rest)

    monkeypatch.setattr(_client, "ask", ask)
    monkeypatch.setattr(_blobs, "ask", ask)
    write({"tree/a": "x", "single": "y", "own_module.py": ""})
    monkeypatch.syspath_prepend(".")
    with Executor(client=client, modules=["own_module"]) as pool:
        assert pool.submit(abs, -1).result() == 1
    assert "times" not in caplog.text
    assert client.run("cat tree/a single", files=["tree", "single"]).wait().logs() == "xy"
    with Executor(client=client, files=["tree"]) as pool:
        futures = [pool.submit(os.listdir, "tree") for _ in range(3)]
    assert [future.result() for future in futures] == [["a"]] * 3
    assert caplog.text.count("older version") == 1


def test_times_that_do_not_fit_are_dropped(client, caplog):
    write({f"tree{number}/a": "" for number in range(51)})
    client.run("test -f tree50/a", files=os.listdir()).wait()
    assert "100 uploads" in caplog.text


def test_an_executor_keeps_the_times_of_named_files(client):
    write({"data": "x"})
    date("data", 5000)
    with Executor(files=["data"]) as pool:
        assert list(pool.map(os.path.getmtime, ["data"])) == [5]


def test_a_write_through_a_memory_map_is_sent(client):
    write({"array": "0"})
    with open("array", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        for value in "12":
            mapped[:] = value.encode()
            assert client.run("cat array", files=".").wait().logs() == value


def test_a_link_is_judged_by_where_it_leads():
    write({"p/releases/v2/a": "", "p/sub/a": ""})
    kept = {
        "current": "releases/v2",
        "active": "current/../../sub",
        "sub/top": "..",
        "loop": "loop",
    }
    changed = {"back": "../p/./sub//a", "sub/absolute": os.path.abspath("p/sub/a")}
    for path, text in (kept | changed).items():
        os.symlink(text, f"p/{path}")
    sent = {entry.path: entry.target for entry in Scan("p", ".").run([]) if entry.target}
    assert sent == kept | {"back": "sub//a", "sub/absolute": "a"}
    for text in ("sub/top/..", "loop/..", "../q"):
        os.symlink(text, "p/outer")
        with pytest.raises(BlanketError, match="outer"):
            Scan("p", ".").run([])
        os.unlink("p/outer")
    write({"p/.blanketignore": "current"})
    with pytest.raises(BlanketError, match="active"):
        Scan("p", ".").run([])


def test_a_named_path_overrides_a_link_and_a_download_keeps_that_link(client, monkeypatch):
    write({"elsewhere/a": "x", "p/code": ""})
    monkeypatch.chdir("p")
    os.symlink("../elsewhere", "data")
    with pytest.raises(BlanketError, match=r'files=\["\.", "data"\]'):
        client.run("true", files=".")
    client.run("cp data/a data/b", files=[".", "data"]).wait().download(".")
    assert os.readlink("data") == "../elsewhere" and os.listdir("data") == ["a"]
    assert os.listdir("data.~task-1~") == ["b"]


def saved(entries, is_windows=False):
    """Unpacks into `out`. A value is a link's text, or a file's time in seconds."""
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as tar:
        for name, value in entries.items():
            member = tarfile.TarInfo(name)
            if isinstance(value, str):
                member.type, member.linkname = tarfile.SYMTYPE, value
            else:
                member.mtime = value
            tar.addfile(member)
    content.seek(0)
    return unpack(content, Merge(Path("out")), None, is_windows)


def left_out(omissions):
    return {one["path"] for one in omissions["named"]}


def test_a_downloaded_link_stays_inside_with_later_and_local_links():
    os.mkdir("out")
    os.symlink(".", "out/mine")
    entries = {"early": "late/..", "late": ".", "local": "mine/..", "fine": "./late/a"}
    assert left_out(saved(entries | {"d": ".", "d/below": ".."})) == {"early", "local", "d"}
    assert os.readlink("out/fine") == "./late/a" and not os.path.islink("out/d")


def test_times_from_the_future_keep_their_order_and_old_nodes_have_none():
    write({"before": ""})
    future = int(time.time()) + 1000
    saved({"b": future + 1, "a": future, "zero": 0, "undated": 315_532_800, "old": 7})
    write({"after": ""})
    at = {path.name: path.stat().st_mtime for path in Path("out").iterdir()}
    assert at["old"] == 7 and os.path.getmtime("before") - 1 < at["zero"] == at["undated"]
    assert at["undated"] < at["a"] < at["b"] < os.path.getmtime("after")


def test_a_share_that_refuses_times_still_gets_the_files(monkeypatch):
    def refuse(*_, **__):
        raise OSError(errno.EPERM, "not permitted")

    monkeypatch.setattr(os, "utime", refuse)
    omissions = saved({"a": 1})
    assert (left_out(omissions), omissions["lost"]) == ({"the modification times"}, 0)
    assert os.path.exists("out/a")


def test_windows_saves_what_it_can_and_reports_the_rest(monkeypatch):
    names = ["..\\x", "C:x", "what?.txt", "d/nul .txt", "COM¹", "dot.", "space ", "GIT~1/config"]
    bad = dict.fromkeys(names, 1) | {"l1": "..\\x", "l2": "d/../a", "l3": "aux"}
    omissions = saved(bad | {"console": 1, "d/latest": "../console"}, is_windows=True)
    assert left_out(omissions) == bad.keys()
    assert sorted(map(str, Path().rglob("*"))) == ["out", "out/console", "out/d", "out/d/latest"]
    with pytest.raises(BlanketError, match=r"what\?"):
        report([omissions])

    def refuse(*_):
        raise OSError(errno.EPERM, "no privilege")

    monkeypatch.setattr(os, "symlink", refuse)
    omissions = saved({"link": "a", "a": 1}, is_windows=True)
    assert (left_out(omissions), omissions["lost"]) == ({"link"}, 0) and os.path.exists("out/a")


def test_the_backup_of_a_long_name_is_shortened():
    for _ in range(2):
        write({f"out/{'é' * 127}": "mine"})
        saved({"é" * 127: 1})
    assert sorted(os.listdir("out")) == ["é" * 125 + ".~1~", "é" * 125 + ".~2~", "é" * 127]


def test_a_download_does_not_undo_the_users_work(client, caplog):
    names = ["edited", "deleted", "both", "theirs", "touched", "gone/a", "cleaned/a"]
    write(dict.fromkeys(names, "v1"))
    sh(f"git init -q; git add .; {GIT} commit -qm one")
    write({"gone/vendored/.git/HEAD": "", "gone/submodule/.git": "gitdir: elsewhere"})
    command = f"touch touched; printf task | tee both theirs cleaned/b prog; {GIT} commit -qam task"
    task = client.run(command, files=["."])
    write({"edited": "v2", "both": "v2", "touched": "v2"})
    sh(f"rm -r deleted gone cleaned; {GIT} commit -qam two")
    task.wait().download(".")
    files = [path for path in Path().rglob("[!.]*") if path.is_file() and ".git" not in path.parts]
    assert {str(path): path.read_text() for path in files if path.suffix != ".log"} == {
        **dict.fromkeys(["edited", "both", "touched"], "v2"),
        **dict.fromkeys(["both.~task-1~", "theirs", "cleaned/b", "prog"], "task"),
        "theirs.~1~": "v1",
    }
    assert not os.path.exists("gone") and "conflict" in caplog.text and ".git" in caplog.text
    assert os.path.getmtime("prog") < os.path.getmtime("edited")
    assert sh("git fsck && git log --all --format=%s") == "two\none\n"


def test_a_repository_is_updated_whole_or_not_at_all(client, caplog):
    write({"a": "v1"})
    sh(f"git init -q; git add .; {GIT} commit -qm one")
    task = client.run(f"echo v2 > a; {GIT} commit -qam task; {GIT} gc -q", files=["."]).wait()
    client.task(task.id).download(".")
    task.download(".", changed=True)
    assert sh("git fsck && git log --all --format=%s") == "one\n"
    caplog.clear()
    for _ in range(2):
        task.download(".")
    assert sh("git fsck && git log --all --format=%s && git diff HEAD") == "task\none\n"
    assert not caplog.text and not [*Path(".git").rglob("*~"), *Path().glob(".git.*")]


def test_a_task_that_damages_a_git_object_leaves_the_repository_alone(client, caplog):
    write({"a": "v1"})
    sh(f"git init -q; git add .; {GIT} commit -qm one")
    damage = "object=$(find .git/objects -type f | head -n 1); chmod u+w $object; : >$object"
    client.run(damage, files=["."]).wait().download(".")
    assert sh("git fsck && git log --format=%s") == "one\n"
    assert ".git/objects" in caplog.text
