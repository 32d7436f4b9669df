"""Clients without any patience for requests. test_notebook.py has a real gap of two minutes."""

import math
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client, Executor, _dispatcher, _http
from support import eventually, gate, tasks


@pytest.fixture(autouse=True)
def hurry(monkeypatch):
    monkeypatch.setattr(_http, "OUTAGE_SECONDS", 0.5)
    monkeypatch.setattr(_http, "OUTAGE_PAUSE_SECONDS", 0.1)
    monkeypatch.setattr(_dispatcher, "IDLE_SECONDS", 0.2)


def test_results_wait_and_requests_do_not(relay, caplog):
    client = Client(relay.url, patience=0)
    with Executor(client=client, name="away") as pool, Executor(1, client=client) as limited:
        mapped, single = pool.map(gate("go"), [1, 2]), pool.submit(gate("go"), bytes(9999))
        first, held = limited.submit(gate("go"), 3), limited.submit(abs, -4)
        eventually(lambda: single.running() and first.running())
        relay.is_down = True
        relay.cut()
        later = ThreadPoolExecutor().submit(single.task.result)
        Path("go").touch()
        for call in (pool.submit(int).result, first.task.wait, first.task.follow().__next__):
            with pytest.raises(BlanketError) as raised:
                call()
            assert raised.value.code == "NODE_UNREACHABLE"
        with pytest.raises(TimeoutError):
            first.task.result(0.1)
        eventually(lambda: len(tasks(name="away", states="SUCCESS")) == 2)
        relay.is_down = False
        assert [*mapped, first.result(), held.result()] == [1, 2, 3, 4]
        assert single.result() == later.result() == bytes(9999)
    assert caplog.text.count("no connection") == 1


def test_a_held_call_runs_once_although_answers_are_lost(relay):
    with Executor(1, client=Client(relay.url, patience=0), name="unanswered") as pool:
        first, held = pool.submit(gate("go")), pool.submit(abs, -1)
        eventually(first.running)
        relay.unanswered = b"POST /task/"
        Path("go").touch()
        eventually(lambda: len(tasks(name="unanswered", states="SUCCESS")) == 2)
        eventually(lambda: relay.sent.count(b"POST /task/") > 4)
        relay.unanswered = None
        assert held.result() == 1
    assert len(tasks(name="unanswered")) == 2


def test_a_patient_client_repeats_a_submission_safely(relay):
    client = Client(relay.url, patience=math.inf)
    client.request("GET", "/version")
    relay.unanswered = b"POST /task/"
    submitted = ThreadPoolExecutor().submit(client.run, "true", name="patient")
    eventually(lambda: relay.sent.count(b"POST /task/") > 2)
    relay.unanswered = None
    assert [submitted.result().id] == [task["id"] for task in tasks(name="patient")]


def test_terminate_returns_without_a_network_and_takes_effect_later(relay, caplog):
    pool = Executor(client=Client(relay.url, patience=0))
    future = pool.submit(gate("never"))
    eventually(future.running)
    relay.is_down = True
    relay.cut()
    pool.terminate()
    assert f"{future.task.id[:8]} are not cancelled" in caplog.text
    relay.is_down = False
    assert future.task.wait(check=False).state == "STOPPED"
