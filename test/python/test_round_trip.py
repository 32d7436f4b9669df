"""What files mean after the way there and back: times, links, holes and the user's own work."""

import errno
import io
import mmap
import os
import random
import subprocess
import tarfile
import time
from contextlib import suppress
from pathlib import Path

import pytest

from blanket_client import BlanketError, Executor, _client
from blanket_client._download import report, unpack
from blanket_client._merge import Merge
from blanket_client._uploads import Scan
from blanket_client._versions import version_at
from support import BLANKET, write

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
    task = client.run("cp data/a data/b", files=[".", "data"]).wait()
    with pytest.raises(BlanketError, match=r"data\.~task-1~"):
        task.download(".")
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


def test_times_from_the_future_keep_their_order_and_undated_entries_have_none():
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
    assert (left_out(omissions), omissions["lost"]) == ({"link"}, 1) and os.path.exists("out/a")


def test_the_backup_of_a_long_name_is_shortened():
    for _ in range(2):
        write({f"out/{'é' * 127}": "mine"})
        saved({"é" * 127: 1})
    assert sorted(os.listdir("out")) == ["é" * 125 + ".~1~", "é" * 125 + ".~2~", "é" * 127]


def texts():
    files = [path for path in Path().rglob("*") if path.is_file() and path.suffix != ".log"]
    return {str(path): path.read_text() for path in files}


@pytest.fixture(params=["with times", "without times"])
def either_node(request, client, monkeypatch):
    """Without their times, inputs get the time of their arrival."""
    if request.param == "without times":
        monkeypatch.setattr(_client, "UPLOADS_MAX", 0)
    return client


def test_a_task_found_by_id_keeps_later_edits(either_node):
    write(dict.fromkeys(["edited", "both", "theirs", "same"], "v1"))
    task = either_node.run("printf task | tee both theirs new prog", files=".").wait()
    write(dict.fromkeys(["edited", "both", "new"], "mine"))
    with pytest.raises(BlanketError) as raised:
        either_node.task(task.id).download(".")
    assert texts() == {
        **dict.fromkeys(["edited", "both", "new"], "mine"),
        **dict.fromkeys(["both.~task-1~", "new.~task-1~", "theirs", "prog"], "task"),
        **dict.fromkeys(["theirs.~1~", "same"], "v1"),
    }
    assert len(raised.value.details["conflicts"]) == 2
    assert os.path.getmtime("prog") < os.path.getmtime("edited")


def test_an_edit_is_kept_if_the_nodes_clock_is_ahead(client):
    write({"a": "v1"})
    task = client.task(client.run("true", files=".").wait().id)
    task.fields["createdAt"] = "2999-01-01T00:00:00.000Z"
    write({"a": "mine"})
    task.download(".")
    assert texts() == {"a": "mine"}


@pytest.mark.parametrize("place", [".", "elsewhere"])
def test_a_task_found_by_id_replaces_nothing_that_was_left_out(client, monkeypatch, place):
    unsent = {"p/runs/model": "101", "p/.env": "key", "p/notes": "mine"}
    write(unsent | {"p/.gitignore": "runs/\nsent", "p/.blanketignore": "notes", "p/sent": "v1"})
    sh("git init -q p; mkdir p/elsewhere")
    project = Path("p").resolve()
    monkeypatch.chdir(project)
    task = client.run("mkdir runs; printf 1 | tee runs/model .env notes sent", files=[".", "sent"])
    monkeypatch.chdir(place)
    with pytest.raises(BlanketError, match="did not get your"):
        client.task(task.id).wait().download(project)
    monkeypatch.chdir(project.parent)
    saved = {f"{path}.~task-1~": "1" for path in unsent}
    assert (unsent | saved | {"p/sent": "1"}).items() <= {
        str(path): path.read_text() for path in Path("p").rglob("*") if path.is_file()
    }.items()


def test_the_result_of_another_download_is_no_edit(client, monkeypatch, tmp_path_factory):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
    ids = [client.run(f"printf {number} > model").wait().id for number in range(3)]
    subprocess.run([BLANKET, "get", ids[2], "out"], check=True)
    client.task(ids[1]).download("out")
    client.task(ids[0]).download("out")
    assert texts() == {"out/model": "0", "out/model.~1~": "2", "out/model.~2~": "1"}


@pytest.mark.parametrize("options", [{}, {"array": {"range": "1-2"}}], ids=["task", "array"])
def test_results_do_not_nest_however_the_task_is_found(either_node, caplog, options):
    write({"src/a": "v1"})
    for run in range(2):
        task = either_node.run(f"printf {run} > model", files=".", **options).wait()
        task.download("out")
    either_node.task(task.id).download("out")
    assert not list(Path("out").rglob("out"))
    assert {path.read_text() for path in Path("out").rglob("model")} == {"1"}
    assert "earlier downloads in out" in caplog.text and caplog.text.count("left out") == 2


def test_a_new_repository_does_not_erase_the_users(either_node):
    sh(f"git init -q; {GIT} commit -qm one --allow-empty")
    task = either_node.run("rm -rf .git; git init -q", files=[".", ".git"]).wait()
    # Without times, the user's repository is kept under another name instead.
    with suppress(BlanketError):
        task.download(".")
    assert sh("for one in .git*; do git --git-dir $one log --all --format=%s; done") == "one\n"


@pytest.mark.parametrize("hash, version", [("sha1", 2), ("sha1", 4), ("sha256", 3)])
def test_an_index_is_compared_without_its_stat_cache(hash, version):
    write({"a": "1", "dir/b": "1", "c": ""})
    sh(f"git init -q --object-format={hash}; git add a dir; {GIT} commit -qm one; git add -N c")
    sh(f"git update-index --index-version {version}")
    index = Path(".git/index")
    content, first = index.read_bytes(), version_at(index)
    sh("touch -t 202001010000 a; git status")
    assert index.read_bytes() != content and version_at(index) == first
    sh("git update-index --chmod=+x a")
    assert version_at(index) != first
    chance = random.Random(int(os.environ.get("BLANKET_SEED", 1)))
    for _ in range(200):
        damaged = bytearray(content[: chance.randint(1, 2 * len(content))])
        damaged[chance.randrange(len(damaged))] = chance.randrange(256)
        index.write_bytes(damaged)
        assert version_at(index)


def test_a_repository_is_updated_whole_or_not_at_all(client, caplog):
    write({"a": "v1"})
    sh(f"git init -q; git add .; {GIT} commit -qm one")
    task = client.run(
        f"echo v2 > a; {GIT} commit -qam task; {GIT} gc -q", files=[".", ".git"]
    ).wait()
    for one, changed in ((client.task(task.id), False), (task, True)):
        with pytest.raises(BlanketError, match="did not update"):
            one.download(".", changed=changed)
    assert sh("git fsck && git log --all --format=%s") == "one\n"
    caplog.clear()
    for _ in range(2):
        task.download(".")
    assert sh("git fsck && git log --all --format=%s && git diff HEAD") == "task\none\n"
    assert not caplog.text and not [*Path(".git").rglob("*~"), *Path().glob(".git.*")]
