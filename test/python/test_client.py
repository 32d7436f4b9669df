import sys
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client, TaskFailed


def test_words_stay_text_and_options_take_python_values(client):
    first = client.run(
        ["printf", "%s", "$HOME 'é' {} {{.A}}"], name="a/b ?", not_before=datetime.now()
    )
    second = client.run("echo $N", env={"N": 5}, after=[first], timeout=timedelta(minutes=2))
    assert (second.wait().logs(), second.fields["timeout"]) == ("5\n", 120)
    assert client.task("a/b ?").logs() == "$HOME 'é' {} {{.A}}"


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
    steps = {"b": {"command": "echo 1"}, "a": {"command": "echo 2 | tee n", "needs": ["b"]}}
    client.request("PUT", "/task_type/two", {"steps": steps})
    run = client.submit("two").wait()
    assert (run.logs(), (run.download("run") / "a/n").read_text()) == ("1\n2\n", "2\n")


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
