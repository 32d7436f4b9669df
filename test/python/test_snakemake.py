import os
import signal
import sys
from pathlib import Path

import pytest
from snakemake.common import tests as standard

from snakemake_executor_plugin_blanket._sizing import Size, capacities, fit, with_model
from support import Node, Relay, eventually, python, tasks, write

pytestmark = pytest.mark.filterwarnings("ignore:.*PuLP:DeprecationWarning")


class TestStandardWorkflows(standard.TestWorkflowsLocalStorageBase):
    __test__ = True

    def get_executor(self):
        return "blanket"

    def get_executor_settings(self):
        return None

    def get_remote_execution_settings(self):
        # The base class polls without a pause, which takes a core from the jobs.
        return standard.settings.RemoteExecutionSettings(seconds_between_status_checks=0.2)

    def cleanup_test(self):
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def snakemake(snakefile, *words):
    write({"Snakefile": snakefile})
    return python("-m", "snakemake", "--executor", "blanket", "--jobs", "9", *words)


def read_until(process, text):
    seen = ""
    while text not in seen:
        line = process.stderr.readline()
        assert line, seen
        seen += line
    return seen


def test_a_job_has_the_environment_fits_a_node_and_reports_the_shells_error(monkeypatch):
    padding = "true\\n" * 30
    snakefile = f"""
rule oversized:
    threads: 8
    resources: mem_mb=15950, blanket_tags="linux, node:otter"
    shell: "echo $(command -v python) $ANIMAL {{threads}} > seen\\n{padding}frobnicate"
"""
    write({"profile/config.yaml": "executor: blanket\njobs: 9"})
    monkeypatch.setenv("SNAKEMAKE_PROFILE", os.path.abspath("profile"))
    monkeypatch.setenv("PATH", os.path.dirname(sys.executable), prepend=":")
    monkeypatch.setenv("ANIMAL", "frog")
    with snakemake(snakefile) as process:
        read_until(process, "is task")
        assert tasks(name="oversized-0")[0]["resources"] == {"cpus": 4, "memory": 16e9}
        assert "frobnicate: command not found" in process.stderr.read()
    assert Path("seen").read_text() == f"{sys.executable} frog 4\n"


def test_no_job_runs_without_an_environment_that_is_too_large(monkeypatch):
    for n in range(6):
        monkeypatch.setenv(f"LARGE_{n}", "x" * 100_000)
    with snakemake('rule bulky:\n output: "out"\n shell: ":"') as process:
        read_until(process, "512 KiB")
        assert "is task" not in process.stderr.read()
    assert tasks(search="bulky-") == []


def test_jobs_are_submitted_if_the_environment_is_strict(tmp_path, monkeypatch, request):
    monkeypatch.setenv("BLANKET_STRICT_ENVIRONMENT", "true")
    node = Node(tmp_path / "strict")
    request.addfinalizer(node.stop)
    monkeypatch.setenv("BLANKET_URL", node.url)
    snakefile = 'rule unsealed:\n output: "{n}.out"\n resources: blanket_tags="absent"\n shell: ":"'
    with snakemake(snakefile, "1.out", "2.out") as process:
        said = read_until(process, "is task") + read_until(process, "is task")
    assert said.count("strict environment") == 1
    assert [task["cwd"] for task in tasks(search="unsealed-")] == [str(tmp_path)] * 2


def test_the_gpu_model_is_passed_on_for_jobs_with_a_gpu():
    snakefile = """
rule modelled:
    output: "{n}.out"
    resources: gpu=lambda wildcards: int(wildcards.n), gpu_model="h100,l40s", blanket_tags="absent"
    shell: ":"
"""
    with snakemake(snakefile, "0.out", "2.out") as process:
        read_until(process, "is task")
        read_until(process, "is task")
    asked = {one["resources"].get("gpus"): one.get("gpuModel") for one in tasks(search="modelled-")}
    assert asked[2] == ["h100", "l40s"]
    assert not asked[None]


def test_a_submission_outlasts_an_outage_and_ctrl_c_ends_another(nodes, monkeypatch):
    snakefile = """
import time
real = time.monotonic
# The client's clock runs fast, so that a second of outage exceeds its default patience.
import blanket_client._http, types
blanket_client._http.time = types.SimpleNamespace(
    monotonic=lambda: real() * 50, sleep=lambda seconds: time.sleep(seconds / 50)
)
rule patient:
    resources: blanket_tags="absent"
    shell: ":"
"""
    warning = "no connection to the cluster"
    with Relay(nodes[0].url) as relay:
        relay.unanswered = b"POST /task/"
        monkeypatch.setenv("BLANKET_URL", relay.url)
        with snakemake(snakefile) as process:
            read_until(process, warning)
            eventually(lambda: relay.sent.count(b"POST /task/") > 50 or process.poll())
            relay.unanswered = None
            assert warning not in read_until(process, "is task")
            assert len(tasks(name="patient-0")) == 1
            relay.is_down = True
            relay.cut()
            said = read_until(process, warning)
            process.send_signal(signal.SIGINT)
            said += read_until(process, "blanket cancel --label")
            assert process.wait() == 1
    assert said.count(warning) == 1
    assert "Cannot check" not in said


def node(cpus, memory=8e9, gpus=0, **fields):
    total = {"cpus": cpus, "memory": memory, "gpus": gpus}
    usual = {"state": "alive", "tags": ["ssd"], "slots": {"total": 1}, "types": {"bash_task": ""}}
    return usual | {"resources": {"total": total}} | fields


@pytest.mark.parametrize(
    ("other", "cpus", "memory"),
    [
        (node(1), 2, 4.2e9),
        (node(6.5), 6, 4.2e9),
        (node(16), 8, 4.2e9),
        (node(16, tags=[]), 2, 4.2e9),
        (node(16, types={}), 2, 4.2e9),
        (node(16, slots={"total": 0}), 2, 4.2e9),
        (node(16, slots={"total": 0}, autoSlots={"max": 4}), 8, 4.2e9),
        (node(16, state="dead"), 8, 4.2e9),
        (node(16, state="left", temporary={"endsAt": None}), 2, 4.2e9),
        (node(16, leaving=True), 2, 4.2e9),
        (node(16, memory=1e9), 2, 4.2e9),
        (node(2, memory=4.1e9), 2, 4.1e9),
        (node(1, memory=4.1e9), 2, 4.2e9),
        (node(1, tags=[], allocations=[{"tags": ["ssd"], "wallTime": 900}]), 8, 4e9),
        (node(1, allocations=[{"tags": ["ssd"], "wallTime": 300}]), 2, 4.2e9),
        (node(1, allocations=[{"tags": [], "wallTime": 900}]), 2, 4.2e9),
        (node(0, resources=None), 2, 4.2e9),
        (node(0, resources=None, state="dead", tags=[]), 8, 4e9),
    ],
)
def test_a_job_is_sized_by_the_nodes_that_could_run_it(other, cpus, memory):
    assert fit(Size(8, 4e9), capacities([node(2), other], {}, ["ssd"], 600)) == Size(cpus, memory)


@pytest.mark.parametrize(("models", "names"), [("l4", ""), ("L40S", "a"), ("l4, rtx4090", "b")])
def test_a_job_is_sized_by_the_nodes_with_its_gpu_model(models, names):
    installed = {"a": "NVIDIA L40S", "b": "NVIDIA GeForce RTX 4090", "c": None}
    cards = [{"node": name, "model": model} for name, model in installed.items()]
    nodes = [{"name": name} for name in installed]
    assert with_model(nodes, cards, models) == [{"name": name} for name in names]


def test_sizing_heeds_gpus_the_task_type_and_a_missing_runtime():
    def fitted(size, **task_type):
        login = node(4)
        borrowed = node(16, temporary={"endsAt": "2100-01-01T00:00:00Z"})
        return fit(size, capacities([node(0.5, gpus=1), login, borrowed], task_type, [], 0))

    assert fitted(Size(8, gpus=1)) == Size(0.5, gpus=1)
    assert fitted(Size(8, 9e9)) == Size(8, 9e9)
    assert fitted(Size(8), driver="podman") == Size(4)
    assert fitted(Size(8), tags=["absent"]) == Size(8)
    assert fitted(Size(8, 4e9), driver="slurm") == Size(8, 4e9)
    assert fitted(Size(8, 5e6), driver="slurm") == Size(8, 2e8)
    lender = node(4, allocations=[{"tags": [], "wallTime": 900}])
    assert fit(Size(8), capacities([lender], {}, [], 0)) == Size(8)
