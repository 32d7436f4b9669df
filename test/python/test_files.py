import io
import os
import random
import subprocess
import tarfile
import tracemalloc
import venv
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client
from blanket_client._commits import git_states
from blanket_client._download import report, unpack
from blanket_client._merge import Merge
from blanket_client._uploads import Scan, uploads_of
from support import BLANKET, write


def test_patterns_in_utf16_need_a_byte_order_mark(tmp_path):
    (tmp_path / ".blanketignore").write_text(".env\n", "utf-16-le")
    with pytest.raises(BlanketError) as refusal:
        Scan(str(tmp_path), ".").run([])
    assert refusal.value.code == "UPLOAD_INVALID"


def test_an_upload_equals_that_of_the_cli(client, caplog):
    names = ["run", "secret", "a.log", "sub/b.log", "sub/c", "caf\udce9", "é" * 99, "blanket.order"]
    write(
        {f"p/{name}": "x" for name in names} | {"other": "longer", "p/sub/.blanketignore": "!b.*"}
    )
    Path("p/.blanketignore").write_text("*.log\r\n", "utf-16")
    for path, mode in {"p/run": 0o755, "p/secret": 0o600, "other": 0o700}.items():
        os.chmod(path, mode)
    os.mkdir("p/empty", 0o700)
    os.symlink(os.path.abspath("p/run"), "p/sub/link")
    venv.create("p/.venv", symlinks=True)
    command = "find . -mindepth 1 ! -name 'blanket.*' -printf '%p %M %s %l\\n' | sort | cat -v"
    task = client.run(command, files={"other": "sub/c", "p": "."}).wait()
    cli = [BLANKET, "run", "-f", "p:.", "-f", "other:sub/c", "--follow", "--", command]
    assert task.logs() == subprocess.check_output(cli, text=True)
    assert ".venv" in caplog.text and "blanket.order" in caplog.text
    out = task.download("out")
    assert os.readlink(out / "sub/link") == "../run" and os.access(out / "run", os.X_OK)
    assert (out / "caf\udce9").read_bytes() == task.read("caf\udce9") == b"x"


def test_files_that_cannot_be_sent_are_named(client):
    write({"file": "a"})
    os.mkfifo("pipe")
    os.symlink("..", "link")
    for files, text in ((".", "link .*pipe"), ("pipe", "pipe"), ({"file": "../up"}, "up")):
        with pytest.raises(BlanketError, match=text):
            client.run("true", files=files)
    [upload] = uploads_of([("file", "file")])
    write({"file": "ab"})
    with pytest.raises(BlanketError, match="changed"):
        list(upload.blob.read())


def test_other_directories_do_not_change_the_parts_of_the_largest():
    def uploads(*names):
        return uploads_of([(name, name) for name in names])

    def parts_of_data(*others):
        return [one.blob.sha256 for one in uploads(*others, "data") if one.path == "data"]

    write({f"data/{n}": "a" * 100_000 for n in range(200)})
    write({f"{name}/{n}": "a" * 100_000 for name in "ab" for n in range(180)} | {"code/x": ""})
    assert parts_of_data("code") == parts_of_data("code", "a", "b") == parts_of_data()
    assert len(uploads("data", "code", "a", "b")) <= 66


def test_a_broken_upload_resumes_and_unchanged_data_is_not_sent_again(relay):
    size = 30_000_000
    Path("data").write_bytes(os.urandom(size))
    relay.break_at = size * 0.9
    for text in ("one", "two"):
        write({"code": text})
        task = Client(relay.url).run("cat code; wc -c < data", files=".")
        assert task.wait().logs() == f"{text}{size}\n"
    assert len(relay.sent) < size * 1.8


def test_memory_is_flat(client):
    Path("data").write_bytes(bytes(40_000_000))
    tracemalloc.start()
    out = client.run("true", files=".").wait().download("out")
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < (out / "data").stat().st_size / 4


def test_patterns_mean_what_they_do_in_git():
    chance = random.Random(1)
    pieces = [*"ab//*?!# ", "/**/", "[a-b]", "[!a]", "[]a]", "[[:alpha:]]", "\\ ", "\\!", "["]
    pieces += ["é", "??", "[é]", "[!é]"]
    files = ["a/a/b", "a/b", "a/ab/a", "b", "ab", "a ", "!a", "#", "]", "é", "aé", "à"]
    for case in range(300):
        lines = ["".join(chance.choices(pieces, k=chance.randint(1, 3))) for _ in range(5)]
        write({f"tree/{case}/{name}": "" for name in files})
        write({f"tree/{case}/.blanketignore": "\n".join(lines[:3])})
        write({f"tree/{case}/a/.blanketignore": f"{lines[3]}\n!{lines[4]}"})
    subprocess.run(["git", "init", "-q"], check=True)
    git = ["git", "-C", "tree", "ls-files", "-oz", "--exclude-per-directory=.blanketignore"]
    paths = {entry.path for entry in Scan("tree", "tree").run([])}
    kept = {path for path in paths if Path("tree", path).is_file()}
    assert kept == set(subprocess.check_output(git, text=True).split("\0")[:-1])


def test_a_download_keeps_local_files_and_follows_no_link(client, caplog):
    task = client.run("mkdir d; echo new | tee a b d/c blanket.omitted.json; mkfifo pipe").wait()
    write({"out/a": "mine", "elsewhere/b": "mine"})
    os.symlink("../elsewhere/b", "out/b")
    os.symlink("../elsewhere", "out/d")
    for _ in range(2):
        out = task.download("out")
    assert sorted(path.name for path in out.glob("*~")) == ["a.~1~", "b.~1~", "d.~1~"]
    assert [path.read_text() for path in [out / "a.~1~", *Path().glob("elsewhere/*")]] == [
        "mine"
    ] * 2
    assert (out / "d/c").read_text() == (out / "blanket.omitted.json").read_text() == "new\n"
    assert "pipe" in caplog.text


def test_a_bad_archive_is_refused(tmp_path):
    def archive(name, kind=tarfile.REGTYPE):
        content, member = io.BytesIO(), tarfile.TarInfo(name)
        member.type, member.linkname = kind, "../up"
        with tarfile.open(fileobj=content, mode="w:gz") as tar:
            tar.addfile(member)
        return content.getvalue()

    outside = [archive("../up"), archive(f"{tmp_path}/up")]
    links = [archive("a", tarfile.SYMTYPE), archive("a", tarfile.LNKTYPE)]
    for content in (*outside, *links, archive("cut")[:-4], b""):
        with pytest.raises(BlanketError):
            report([unpack(io.BytesIO(content), Merge(Path("out")))])
    assert os.listdir() == ["out"]


def test_a_script_with_crlf_is_refused_if_a_shell_would_read_it(client):
    Path("go.sh").write_bytes(b"touch out\r\n")
    for files in (["go.sh"], "."):
        with pytest.raises(BlanketError, match="CRLF"):
            client.run("bash go.sh", files=files)
    client.run("wc -c go.sh", files=["go.sh"])


def test_an_edit_that_git_overlooks_counts_and_a_failure_of_git_is_named(tmp_path, caplog):
    file = tmp_path / "a.py"
    file.write_text("first")
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com"]
    for words in ("init -q", "add a.py", "commit -qm first", "update-index --skip-worktree a.py"):
        subprocess.check_call([*git, *words.split()], cwd=tmp_path)
    file.write_text("edited")
    assert git_states([(str(file), ())])[0].get("isModified")
    (tmp_path / ".git/index").write_text("damaged")
    assert git_states([(str(file), ())]) == [None]
    assert "not recorded" in caplog.text


def test_a_task_has_its_commit_and_the_inputs_that_were_sent(client):
    def git(*words):
        identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"]
        return subprocess.check_output(["git", *identity, *words], cwd="work", text=True).strip()

    Path("work/src/own").mkdir(parents=True, mode=0o700)
    Path("work/src/data").write_text("sent")
    os.utime("work/src/data", (1e9, 1e9))
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "first")
    Path("work/new.sh").write_text("echo changed > src/data")
    task = client.run("sh new.sh", files=["work/src", "work/new.sh"]).wait()
    commit = git("rev-parse", "HEAD")
    assert task.fields["commits"] == [
        {"path": "new.sh", "commit": commit, "isModified": True},
        {"path": "src", "commit": commit, "isModified": False},
    ]
    saved = task.download_inputs("sent")
    assert (saved / "src/data").read_text() == "sent"
    assert (saved / "src/data").stat().st_mtime == 1e9
    assert (saved / "src/own").stat().st_mode & 0o777 == 0o700
    with pytest.raises(ValueError, match="not empty"):
        task.download_inputs("sent")
