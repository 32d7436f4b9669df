"""Runs the examples of docs/python.md and docs/python-reference.md as printed.

The grid search is in test_lost_node.py.
"""

import re
from pathlib import Path

from support import eventually, example, output_of, pages, python, run_script, section, tasks, write


def test_no_example_is_left_out():
    tests = "".join(path.read_text() for path in Path(__file__).parent.glob("test_*.py"))
    tested = {example(heading) for heading in re.findall(r'example\("(.+?)"\)', tests)}
    assert tested == set(re.findall(r"(?s)```\w+\n(.*?)```", pages()))


def test_command():
    write({"train.py": "import os; print(os.environ['CUDA_VISIBLE_DEVICES']); open('model', 'w')"})
    for _ in range(4):
        assert run_script(example("Run a command")) == "0\n\n"
    assert Path("out/model").exists() and not Path("out/out").exists()


def test_array():
    printed = run_script(example("Run a command for many inputs"))
    assert printed == "SUCCESS trying 0.1\nSUCCESS trying 0.01\n"


def test_functions():
    assert run_script(example("Run functions")) == "39601\n"
    [array] = tasks(name="score()")
    assert (array["group"]["total"], array["resources"]) == (4, {"memory": 2e9})


def test_exceptions():
    printed = run_script(example("Keep going after an exception"))
    assert printed == "0.5\nZeroDivisionError('division by zero')\n0.25\n"


def test_environment():
    write({"report.py": "def size(n):\n import humanize\n return humanize.naturalsize(n)"})
    assert run_script(example("Choose the environment")) == "3.0 MB\n"


def test_snakemake():
    write({"Snakefile": example("Snakemake")})
    with python("-m", *re.search(r"\n\n    (.+)", section("Snakemake"))[1].split()) as snakemake:
        output_of(snakemake)
    assert Path("total.txt").read_text() == "25\n"
    asked = [(task["resources"], task["timeout"]) for task in tasks(search="square-")]
    assert asked == [({"cpus": 2, "memory": 7e8, "gpus": 1}, 600)] * 2
    assert [task["timeout"] for task in tasks(name="total-0")] == [0]


def test_dask(monkeypatch):
    monkeypatch.setenv("DASK_JOBQUEUE__LOCAL__INTERFACE", "lo")
    options = "{'dashboard_address': '127.0.0.1:0'}"
    monkeypatch.setenv("DASK_JOBQUEUE__LOCAL__SCHEDULER_OPTIONS", options)
    assert run_script(example("Dask")) == "328350\n"
    eventually(lambda: len(tasks(name="dask", states="ended")) == 2)


def test_parsl():
    assert run_script(example("Parsl")) == "81\n"
    assert [task["state"] for task in tasks(name="parsl")] == ["SUCCESS"] * 2
