"""From a call to its task, and from a task back to its value."""

import io
import os
import signal
import sys
import threading
from concurrent.futures import CancelledError
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client, Executor, TaskFailed
from support import eventually, example, gate, python, run_script, tasks


def test_a_shared_name_reads_the_newest_task(client, caplog):
    _, newest = (client.run("true", name="twin").wait() for _ in range(2))
    found = client.task("twin")
    assert found.id == newest.id
    assert newest.id[:8] in caplog.text
    for change in (found.cancel, found.retry):
        with pytest.raises(BlanketError) as raised:
            change()
        assert raised.value.code == "ID_AMBIGUOUS"


def test_a_future_leads_to_its_log_and_files_and_can_be_stopped(client):
    def train(data):
        print("epoch 1")
        Path("model").write_text("weights")
        return data

    with Executor() as pool:
        future, endless = pool.submit(train, bytes(10**6)), pool.submit(gate("never"))
        assert endless.task.logs() == ""
        eventually(endless.running)
        endless.task.cancel()
    assert type(endless.exception()) is TaskFailed
    assert (future.task.state, future.task.logs()) == ("SUCCESS", "epoch 1\n")
    saved = {path.name for path in future.task.download("out").iterdir()}
    assert "model" in saved and not saved & {"blanket.calls", "blanket.runner.zip"}
    assert client.task(future.task.id).result() == bytes(10**6)


def test_a_call_without_a_task_says_why():
    with Executor(1, tags=["absent"]) as pool, Executor(priority="high") as wrong:
        first, held = pool.submit(int), pool.submit(int)
        expected = {
            held: CancelledError,
            pool.submit(id, threading.Lock()): TypeError,
            wrong.submit(int): BlanketError,
        }
        with pytest.raises(TimeoutError):
            first.task.result(0.1)
        pool.terminate()
    for future, error in expected.items():
        with pytest.raises(error):
            print(future.task)


def test_a_later_program_gets_values_and_exceptions(client):
    script = """
import dataclasses, os, time
from blanket_client import Executor

@dataclasses.dataclass
class Fit:
    score: float

def fit(n, go=os.path.abspath("go")):
    while not os.path.exists(go):
        time.sleep(0.05)
    return Fit(12 / n)

Executor(detach=True, name="good").submit(fit, 4)
Executor(detach=True, name="wrong").submit(fit, 0)
Executor(detach=True, name="each").map(fit, [1, 2])
Executor(detach=True, name="chunks").map(fit, [1, 2, 3], chunksize=2)
"""
    run_script(script)
    Path("go").touch()
    assert client.task("good").result().score == 3
    with pytest.raises(ZeroDivisionError) as raised:
        client.task("wrong").result()
    assert "in fit" in str(raised.value.__cause__)
    assert [fit.score for fit in client.task("chunks").results()] == [12, 6, 4]
    assert [one.result().score for one in client.task("each").wait().members()] == [12, 6]
    for wrong in (client.task("each").result, client.task("good").results, client.run(":").result):
        with pytest.raises(TypeError, match="; use "):
            wrong()


@pytest.mark.parametrize(
    "line",
    [
        "with pool: list(pool.map(time.sleep, [999]))",
        "with pool: pool.submit(time.sleep, 999)",
        "for _ in pool.map(time.sleep, [0, 999]): os.kill(os.getpid(), 2)",
    ],
)
def test_ctrl_c_leaves_detached_calls(line, tmp_path):
    pool = f"b.Executor(detach=True, name='{tmp_path.name}')"
    with python("-c", f"import os, time, blanket_client as b; pool = {pool}\n{line}") as program:
        eventually(lambda: tasks(name=tmp_path.name, states="RUNNING"))
        if "kill" not in line:
            program.send_signal(signal.SIGINT)
        assert program.communicate()[1].endswith("KeyboardInterrupt\n")
    [task] = tasks(name=tmp_path.name)
    assert (task["finishedAt"], task["actions"]) == (None, [])


@pytest.mark.parametrize(("detach", "rule"), [(False, "period"), (True, "removal")])
def test_only_a_detached_call_stays(detach, rule, tmp_path):
    with Executor(detach=detach, name=tmp_path.name) as pool:
        pool.submit(abs, -1).result()
    [task] = tasks(name=tmp_path.name)
    assert task["kept"]["rule"] == rule


def test_a_detached_executor_raises_at_once_what_nobody_may_look_for():
    with Executor(detach=True, priority="high") as pool:
        with pytest.raises(BlanketError, match="priority"):
            pool.map(abs, [1])
        with pytest.raises(TypeError, match="pickle"):
            pool.submit(id, threading.Lock())


def test_exceptions_in_place_and_values_after_a_retry(client):
    repaired = os.path.abspath("repaired")

    def invert(n):
        if os.path.exists(repaired):
            return "again"
        return os._exit(9) if n < 0 else 1 / n

    with Executor(name="mixed") as pool:
        values = list(pool.map(invert, [0, 1, 2, 4, -1], chunksize=2, return_exceptions=True))
    group = client.task("mixed")
    for found in (values, group.results(return_exceptions=True)):
        assert [*map(type, found)] == [ZeroDivisionError, float, float, float, TaskFailed]
    with pytest.raises(ZeroDivisionError):
        group.results()
    Path(repaired).touch()
    client.request("PUT", "/task/mixed/retry")
    assert group.results() == ["again", "again", 0.5, 0.25, "again"]


@pytest.fixture
def eve(client):
    token = client.request("POST", "/token/", {"scope": "submit", "user": "eve"})["token"]
    return Client(token=token)


def assert_needs_trust(load, expected):
    for trust in (False, "steve", ["ada"]):
        with pytest.raises(BlanketError) as raised:
            load(trust=trust)
        assert (raised.value.code, raised.value.details) == (
            "RESULT_UNTRUSTED",
            {"owners": ["eve"]},
        )
    assert [load(trust=trust) for trust in (True, "eve", ["ada", "eve"])] == [expected] * 3


def test_a_result_that_another_owner_submitted_or_retried(client, eve):
    with Executor(client=eve) as theirs, Executor() as pool:
        foreign, own = theirs.submit(int).task, pool.submit(int).task
    assert_needs_trust(client.task(foreign.id).result, 0)
    copy = eve.request("PUT", f"/task/{own.id}/retry")["id"]
    assert own.result() == 0
    eve.request("DELETE", f"/task/{own.id}")
    assert_needs_trust(client.task(copy).result, 0)


def test_a_member_that_another_owner_edited_before_its_own_did(client, eve):
    with Executor(name="edited", tags=["absent"], detach=True) as pool:
        pool.map(abs, [-1])
        [member] = eventually(client.task("edited").members)
        eve.request("PATCH", f"/task/{member.id}", {"environment": {"PYTHONPATH": "/eve"}})
        client.request("PATCH", f"/task/{member.id}", {"tags": []})
    assert_needs_trust(member.result, 1)
    assert_needs_trust(client.task("edited").results, [1])


def test_follow_prints_output_as_it_comes_and_once():
    go = gate("go")

    def talk(n):
        print(f"início {n}")
        print(f"end {go(n)}", end="", file=sys.stderr)

    out, err = io.StringIO(), io.StringIO()
    with redirect_stdout(out), redirect_stderr(err), Executor(follow=True) as pool:
        single, _ = pool.submit(talk, 0), pool.map(talk, [1, 2])
        eventually(lambda: out.getvalue().count("início") == 3)
        Path("go").touch()
    lines = (out.getvalue() + err.getvalue()).splitlines()
    assert f"[{single.task.id[:8]}] início 0" in lines
    assert sorted(line[11:] for line in lines[3:]) == ["end 0", "end 1", "end 2"]


def test_the_manuals_examples():
    assert run_script(example("Get a call's log and files")) == "0.9\ntraining with 0.1\n\n"
    assert Path("out/model.txt").exists()
    assert run_script(example("Close the notebook")) == ""
    assert (
        run_script(example("Fetch the results later")) == "[0.9, 0.99]\ntrying 0.1\ntrying 0.01\n"
    )


def test_a_result_leaves_the_callers_classes_alone_and_runs_no_foreign_bytecode(
    client, monkeypatch
):
    start = """
import enum
from blanket_client import Client, Executor
RATE, Kind = 2, enum.Enum("Kind", "A B")
class Model:
    def rate(self):
        return RATE
"""
    first = "model, _ = Executor(name='model').submit(lambda: (Model(), Kind.B)).result()"
    assert run_script(f"{start}{first}; RATE = 3; print(model.rate(), Model().rate())") == "3 3\n"
    later = (
        "model, kind = Client().task('model').result(); print(type(model) is Model, kind is Kind.B)"
    )
    assert run_script(start + later) == "True True\n"
    monkeypatch.setattr("blanket_client._unpickle.VERSION", "3.99")
    model, _ = client.task("model").result()
    with pytest.raises(RuntimeError, match="3.99 cannot run"):
        model.rate()


def test_an_exit_or_an_unpicklable_value_fails_only_its_item():
    with Executor() as pool:
        items = [sys.exit, threading.Lock, int]
        values = pool.map(lambda make: make(), items, chunksize=3, return_exceptions=True)
        assert [*map(type, values)] == [SystemExit, TypeError, int]
