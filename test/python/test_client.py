import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client, TaskFailed
from support import eventually


def test_words_stay_text_and_options_take_python_values(client):
    first = client.run(
        ["printf", "%s", "$HOME 'é' {} {{.A}}"], name="a/b ?", not_before=datetime.now()
    )
    second = client.run("echo $N", env={"N": 5}, after=[first], timeout=timedelta(minutes=2))
    assert (second.wait().logs(), second.fields["timeout"]) == ("5\n", 120)
    assert client.task("a/b ?").logs() == "$HOME 'é' {} {{.A}}"


def test_wait_uses_a_long_poll_and_survives_its_loss(client, relay):
    task = client.run("true", tags=["absent"])
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(Client(relay.url).task(task.id).wait, 60, check=False)
        eventually(lambda: relay.sent.count(b"?wait=15000ms") == 1)
        relay.cut()
        eventually(lambda: relay.sent.count(b"?wait=15000ms") == 2)
        task.cancel()
        assert waiting.result().state == "STOPPED"


def test_wait_raises_unless_the_task_succeeds(client, caplog):
    failed = client.run("echo frogs >&2; exit 3")
    with pytest.raises(TaskFailed, match="code 3.*\nfrogs"):
        failed.wait()
    assert (failed.wait(check=False).logs("stdout"), failed.logs("stderr")) == ("", "frogs\n")
    stuck = client.run("true", tags=["absent"])
    assert "absent" in caplog.text
    with pytest.raises(TimeoutError, match=stuck.id):
        stuck.wait(0)
    assert stuck.logs() == ""
    stuck.cancel()
    assert stuck.state == "STOPPED"


def test_an_empty_filter_never_means_all_tasks(client):
    task = client.run("true", tags=["absent"])
    for filters in ({}, {"name": None}, {"ids": []}, {"label": ""}):
        with pytest.raises((ValueError, BlanketError)):
            client.cancel(**filters)
    assert not task.refresh().ended
    assert list(client.tasks(ids=[])) == []


def test_a_log_continues_inside_a_character(relay, tmp_path):
    command = r"printf 'a\303'; until [ -e go ]; do sleep 0.05; done; printf '\251b'"
    task = Client(relay.url).run(command, cwd=tmp_path)
    pieces = task.follow()
    assert next(pieces) == task.logs()[0] == "a"
    relay.cut()
    Path("go").touch()
    assert "".join(pieces) == "éb"


def test_arrays_and_workflows(client):
    array = client.run("echo $BLANKET_ITEM | tee n", array={"range": "0-2", "max_parallel": 2})
    assert array.wait().logs() == "0\n1\n2\n"
    assert (array.download("array") / "0/n").read_text() == "0\n"
    sweep = client.run(["echo", "lr={LR}"], array={"matrix": {"LR": [0.1, "a  b"]}})
    assert sweep.wait().logs() == "lr=0.1\nlr=a  b\n"
    steps = {"b": {"command": "echo 1"}, "a": {"command": "echo 2 | tee n", "needs": ["b"]}}
    client.request("PUT", "/task_type/two", {"steps": steps})
    run = client.submit("two").wait()
    assert (run.logs(), (run.download("run") / "a/n").read_text()) == ("1\n2\n", "2\n")


def test_a_job_script_gives_its_options_wherever_it_lies(client):
    Path("jobs").mkdir()
    Path("jobs/job 1").write_text("#SBATCH -t 5 -a 3-4\necho $SLURM_ARRAY_TASK_ID\n")
    tasks = [
        client.run(["bash", "job 1"], files=["jobs/job 1"]),
        client.run("cd jobs && A=1 sh -e 'job 1'", files=["."]),
        client.run("bash 'jobs/job 1'", here=True),
    ]
    assert {(task.wait().logs(), task.fields["timeout"]) for task in tasks} == {("3\n4\n", 300)}
    assert client.run("cat 'job 1'", files=["jobs/job 1"]).fields["timeout"] == 0


def test_packed_items_have_their_own_logs_and_folders_after_a_retry(client):
    line = (
        "i=$BLANKET_ITEM; printf é$i; printf e$i >&2; [ $i = 0 ] || echo $BLANKET_ATTEMPT > n; "
        f"[ $i != 5 ] || [ -e {Path.cwd()}/mended ] || {{ touch stale; exit 1; }}"
    )
    array = client.run(line, array={"range": "0-15:5", "pack": 3})
    assert array.wait(check=False).logs("stderr") == "e0e5e10e15"
    Path("mended").touch()
    client.request("PUT", f"/task/{array.id}/retry")
    assert array.wait().logs("stdout") == "é0é5é10é15"
    saved = array.download("saved")
    assert {path.name for path in saved.iterdir()} == {"0", "5", "10", "15"}
    assert {str(path.relative_to(saved)) for path in saved.glob("*/[ns]*")} == {
        "5/n",
        "10/n",
        "15/n",
    }
    for index in (0, 5, 10):
        assert (saved / f"{index}/blanket.stderr.log").read_text() == f"e{index}"


def test_a_pack_without_its_report_is_an_error(client):
    array = client.run("true", array={"range": "1-2", "pack": 2}).wait()
    [report] = Path.cwd().parent.glob(f"nodes0/**/{array.members()[0].id}/blanket.pack")
    report.write_text("[1,2]\n")
    with pytest.raises(BlanketError, match="report"):
        array.logs()


def test_a_restricted_token(client):
    token = client.request("POST", "/token/", {"scope": "submit", "types": ["echo_task"]})["token"]
    restricted = Client(token=token)
    assert restricted.submit("echo_task").wait().logs()
    with pytest.raises(BlanketError) as refused:
        restricted.run("true")
    assert refused.value.code == "SCOPE_EXCEEDED"


def test_a_task_submits_in_the_name_of_its_owner(client):
    token = client.request("POST", "/token/", {"scope": "submit", "user": "ada"})["token"]
    inner = "import blanket_client as b; print(b.Client().run('true').fields['owner'])"
    assert Client(token=token).run([sys.executable, "-c", inner]).wait().logs("stdout") == "ada\n"


def test_a_file_runs_with_its_includes_and_is_retried_after_an_edit(client):
    Path("jobs/data").mkdir(parents=True)
    for number in range(20):
        Path(f"jobs/data/{number}.txt").write_text("x\n")
    flow = Path("jobs/my flow.toml")
    start = 'files_to_include = [["data/*.txt", "in"]]\nsteps.a.command = "true"\n'
    flow.write_text(start + 'steps.b = { needs = ["a"], command = "false" }')
    task = client.submit(flow).wait(check=False)
    kept = task.members()[0].id
    flow.write_text(start + 'steps.b = { needs = ["a"], command = "cat in/* | wc -l" }')
    assert task.retry(flow).wait().logs() == "20\n"
    assert task.members()[0].id == kept
    flow.write_text('command = "true"\nfiles_to_include = [["data/{1,2}.txt"]]')
    with pytest.raises(BlanketError, match="matches only"):
        client.submit(flow)


def test_a_file_includes_its_directory_as_in_the_cli(client, caplog):
    for path in ("pkg/a.py", "pkg/a.log", "pkg/__pycache__/a.pyc", "venv/pyvenv.cfg", "named.log"):
        Path("job", path).parent.mkdir(parents=True, exist_ok=True)
        Path("job", path).touch()
    Path("job/.blanketignore").write_text("*.log")
    flow = Path("job/flow.toml")
    flow.write_text('files_to_include = [["./"], ["named.log"]]\nsteps.a.command = "false"')
    task = client.submit(flow, files=["job/pkg/a.log"]).wait(check=False)
    sent = {file["path"].removeprefix(".blanket/includes/") for file in task.fields["files"]}
    assert sent == {".blanket/type.toml", ".blanketignore", "named.log", "pkg/a.py", "a.log"}
    task.retry(flow).wait(check=False)
    assert 'uses the upload "a.log" as' in caplog.text
    flow.write_text('steps.z.command = "true"')
    with pytest.raises(BlanketError, match="shares no step"):
        task.retry(flow)


def test_a_file_without_a_slash_gets_its_path_as_advice(client):
    with pytest.raises(BlanketError, match=r"write '\./flow\.toml'") as caught:
        client.submit("flow.toml")
    assert caught.value.code == "TYPE_UNKNOWN"


def test_a_deleted_log_does_not_read_as_empty(client):
    task = client.run("echo frogs").wait()
    Path(task.fields["resultDir"], "blanket.stdout.log").unlink()
    readers = (task.logs, lambda: list(task.follow()), lambda: task.read("blanket.stdout.log"))
    for read in readers:
        with pytest.raises(BlanketError) as caught:
            read()
        assert caught.value.details["losses"] == [{"cause": "deleted", "stream": "stdout"}]
