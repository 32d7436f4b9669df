import os
import signal
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import numpy
import pytest
from joblib import Parallel, delayed, effective_n_jobs, parallel_config

import blanket_client.joblib  # noqa: F401
from blanket_client import BlanketError, Client
from support import eventually, python, tasks, write


def test_joblib_sends_a_shared_array_once_and_leaves_it_writable(relay):
    def change(array, n, _):
        array += n
        return array[0], os.environ["OMP_NUM_THREADS"]

    array = numpy.ones(500_000)
    texts = [f"{n:1000}" for n in range(2000)]
    with parallel_config("blanket", client=Client(relay.url), python=sys.executable):
        assert effective_n_jobs(-1) == 9
        assert Parallel(1)([delayed(os.getpid)()]) == [os.getpid()]
        results = Parallel(2)(delayed(change)(array, n, texts) for n in range(5))
    assert results == [(n + 1, "1") for n in range(5)]
    assert array.nbytes < len(relay.sent) < 2 * array.nbytes


def test_a_joblib_call_reads_one_version_of_a_data_set(client):
    def put(text):
        Path("label").write_text(text)
        client.put_data("py-labels", "label")

    def calls(text):
        for _ in range(3):
            yield delayed(lambda: Path("in/label").read_text())()
            put(text)

    put("one")
    config = parallel_config("blanket", python=sys.executable, data="py-labels:in")
    with config, Parallel(2, batch_size=1, pre_dispatch=1) as parallel:
        assert parallel(calls("two")) == ["one"] * 3
        assert parallel(calls("three")) == ["two"] * 3


def test_joblib_counts_the_slots_of_a_suspect_node():
    states = ("alive", "suspect", "dead", "left")
    members = [{"state": state, "slots": {"total": 3}} for state in states]
    with parallel_config("blanket", client=SimpleNamespace(request=lambda *_: members)):
        assert effective_n_jobs(-1) == 6


def test_joblib_stops_the_rest_after_an_error_and_can_go_on():
    with parallel_config("blanket", python=sys.executable, name="abort"), Parallel() as parallel:
        with pytest.raises(ValueError, match="non-negative"):
            parallel(delayed(time.sleep)(seconds) for seconds in (999, -1))
        assert sorted(task["state"] for task in tasks(name="abort")) == ["ERROR", "STOPPED"]
        assert parallel([delayed(abs)(-1)]) == [1]


def test_the_options_of_parallel_apply_to_it_alone(client):
    def resources(parallel):
        [id] = parallel([delayed(os.getenv)("BLANKET_TASK_ID")])
        return client.task(id).fields["resources"]

    assert resources(Parallel(2, backend="blanket", python=sys.executable, cpus=2)) == {"cpus": 2}
    with parallel_config("blanket", python=sys.executable), Parallel(2, memory="1GB") as outer:
        assert (resources(Parallel(2)), resources(outer)) == ({}, {"memory": 1e9})
        for name in ("initializer", "detach", "memmory"):
            with pytest.raises((TypeError, BlanketError), match=name):
                resources(Parallel(2, **{name: 1}))
        with pytest.raises(ValueError, match="gpus"):
            resources(Parallel(1, gpus=1))


def test_snakemake_reports_failures_polls_together_and_cancels(client, relay, monkeypatch):
    snakefile = """
rule all:
    input: "bad", expand("slow{n}", n=range(20))
rule bad:
    output: "bad"
    shell: "echo $((6 * 7)) frogs >&2; false"
rule slow:
    output: "slow{n}"
    resources: blanket_tags="absent", mem="1GB", runtime="2h"
    shell: "true"
"""
    write({"with space/Snakefile": snakefile})
    monkeypatch.chdir("with space")
    monkeypatch.setenv("BLANKET_URL", relay.url)
    with python("-m", "snakemake", "--executor", "blanket", "-j", "30", "-k") as snakemake:
        monkeypatch.undo()
        assert any("42 frogs" in line for line in snakemake.stderr)
        eventually(lambda: len(tasks(search="slow-")) == 20)
        relay.sent.clear()
        eventually(lambda: relay.sent.count(b"GET ") >= 2)
        assert all(b"label=snakemake" in one for one in relay.sent.split(b"GET ")[1:])
        client.request("DELETE", f"/task/{tasks(search='slow-')[0]['id']}")
        assert any("was removed" in line for line in snakemake.stderr)
        snakemake.send_signal(signal.SIGINT)
        snakemake.communicate()
    assert [(t["state"], t["timeout"]) for t in tasks(search="slow-")] == [("STOPPED", 7200)] * 19
    assert relay.sent.count(b"POST /task/bulk") == 1
