"""Code that runs locally also runs on a node."""

import asyncio
import dataclasses
import importlib
import itertools
import json
import os
import resource
import shutil
import subprocess
import sys
import threading
import time
from fractions import Fraction
from pathlib import Path

import numpy
import pytest

from blanket_client import BlanketError, Executor, TaskFailed, TaskOptions, _options
from support import eventually, gate, run_script, write


def test_multiprocessing_and_pickle_find_the_scripts_names():
    script = """
import dataclasses, functools, multiprocessing, pickle
from blanket_client import Executor

@dataclasses.dataclass
class Point:
    x: int

@functools.cache
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)

# The runner has functions with these names.
def load(point):
    return Point(fibonacci(point.x))

def main(method, point):
    with multiprocessing.get_context(method).Pool(1) as local:
        return local.apply(load, [pickle.loads(pickle.dumps(point))])

with Executor() as pool:
    values = pool.map(main, ["fork", "spawn", "forkserver"], [Point(10)] * 3)
    print([*values, pool.submit(main, "spawn", Point(10)).result()] == [Point(55)] * 4)
"""
    assert run_script(script) == "True\n"


def test_lazy_imports_and_annotations_travel():
    script = """
import dataclasses, threading, typing
from blanket_client import Executor
lazy import json
lazy from fractions import Fraction

if typing.TYPE_CHECKING:
    from absent import Table

cannot_be_pickled = threading.Lock()

@dataclasses.dataclass
class Tree:
    label: str
    child: Tree | None = None

def grow(tree: Tree, table: Table | None = None) -> Tree:
    return Tree(json.dumps(str(Fraction(2, 4))), tree)

with Executor() as pool:
    print(pool.submit(grow, Tree("leaf")).result() == Tree('"1/2"', Tree("leaf")))
Table = int
print(grow.__annotations__["table"])
"""
    assert run_script(script) == "True\nint | None\n"


@pytest.mark.parametrize("options", [{"modules": ["edited"]}, {"files": ["."]}])
def test_a_call_runs_the_modules_as_they_are_now(options, monkeypatch):
    write({"edited/__init__.py": "", "edited/part.py": "VALUE = 1"})
    monkeypatch.syspath_prepend(os.getcwd())

    def value(name):
        return importlib.import_module(name).VALUE

    with Executor(1, **options) as pool:
        pool.submit(gate("go"))
        before = pool.submit(value, "edited.part")
        write({"edited/part.py": "VALUE = 2"})
        after = pool.submit(value, "edited.part")
        write({"edited/added.py": "VALUE = 3", "go": ""})
        monkeypatch.chdir("/")
        assert [before.result(), after.result(), *pool.map(value, ["edited.added"])] == [1, 2, 3]


def test_a_deleted_input_is_still_sent(caplog):
    write({"input": "kept"})
    with Executor(files=["input"]) as pool:
        os.remove("input")
        assert pool.submit(Path("input").read_text).result() == "kept"
    assert "as they were last sent" in caplog.text


def test_a_deleted_input_does_not_hide_the_edit_of_another():
    write({"input": "kept", "settings": "old"})
    with Executor(files=["input", "settings"]) as pool:
        os.remove("input")
        write({"settings": "newer"})
        with pytest.raises(FileNotFoundError):
            pool.submit(Path("settings").read_text).result()


def test_here_refuses_a_variable_that_it_would_change(client, monkeypatch):
    monkeypatch.setenv("PLACE", "caf\udce9")
    with pytest.raises(BlanketError) as refused:
        client.run("true", here=True)
    assert refused.value.details == {"names": ["PLACE"]}


def test_here_takes_the_directory_environment_and_interpreter(client, monkeypatch):
    write({"lib/beside.py": "VALUE = 5"})
    monkeypatch.syspath_prepend("lib")
    monkeypatch.setenv("COLOUR", "vermilion")

    def look(name):
        return os.getcwd(), os.environ["COLOUR"], sys.executable, __import__(name).VALUE

    task = client.run("echo $COLOUR > seen", here=True).wait()
    assert Path("seen").read_text() == "vermilion\n" and "vermilion" not in json.dumps(task.fields)
    with Executor(here=True) as pool:
        found = [*pool.map(look, ["beside"]), pool.submit(look, "beside").result()]
    assert found == [look("beside")] * 2


def test_here_names_its_directory_as_a_node_does(tmp_path, monkeypatch):
    source = Path(__file__).parents[2] / "src/config/directory-id.ts"
    script = "console.log(await (await import(process.argv[1])).directoryId('.'))"
    command = ["node", "--input-type=module", "-e", script, source]
    expected = subprocess.check_output(command, cwd=tmp_path, text=True).strip()
    monkeypatch.chdir(tmp_path)
    fields = _options.with_caller({"here": True})
    assert fields["sealedEnvironment"]["BLANKET_CWD_ID"] == expected
    named = _options.with_caller({"here": True, "cwd": tmp_path})
    assert named["sealedEnvironment"]["BLANKET_CWD_ID"] == "any"


def test_here_takes_the_umask_and_limits(client):
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    umask = os.umask(0o027)
    resource.setrlimit(resource.RLIMIT_NOFILE, (300, before[1]))
    try:
        client.run("{ umask; ulimit -n; } > seen", here=True).wait()
        with Executor(here=True) as pool:
            assert pool.submit(os.umask, 0).result() == 0o027
    finally:
        os.umask(umask)
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
    assert Path("seen").read_text() == "0027\n300\n"


def test_the_programs_of_the_chosen_interpreter_come_first():
    with Executor(python=sys.executable) as pool:
        assert Path(pool.submit(shutil.which, "python").result()).parent == Path(sys.prefix, "bin")


def test_a_map_with_a_buffer_reads_its_input_as_needed_and_cancels_the_rest():
    numbers = itertools.count()
    with Executor() as pool:
        assert list(pool.map(pow, [2, 3, 4], [2, 2, 2], chunksize=2, buffersize=1)) == [4, 9, 16]
        results = pool.map(lambda n: time.sleep(600 * n), numbers, buffersize=2)
        assert next(results) is None
        assert next(numbers) == 2
        results.close()
        for size, error in [(0, ValueError), (2.0, TypeError)]:
            with pytest.raises(error, match="buffersize"):
                pool.map(abs, [], buffersize=size)


def test_calls_that_wait_for_their_own_calls_are_named(client):
    def outer():
        with Executor(gpus=1, name="inner") as inner:
            return inner.submit(abs, -1).result()

    go = gate("go")
    with Executor(python=sys.executable, gpus=1) as pool:
        first, *others = futures = [pool.submit(lambda: go() or outer()) for _ in range(3)]
        eventually(lambda: all(future.running() for future in futures))
        Path("go").touch()
        eventually(lambda: all(first.task.id[:8] in future.task.logs() for future in futures))
        inner = next(client.tasks(name="inner"))
        eventually(
            lambda: first.task.id[:8] in client.request("GET", f"/task/{inner.id}/why")["summary"]
        )
        first.task.cancel()
        assert [future.result() for future in others] == [1, 1]


def test_coroutines_threads_and_odd_exceptions():
    @dataclasses.dataclass(frozen=True)
    class Frozen(Exception):
        count: int

    def throw(make, **attributes):
        error = make()
        vars(error).update({name: one() for name, one in attributes.items()})
        raise error

    with Executor() as pool:
        threaded = pool.submit(lambda: threading.Thread(target=time.sleep, args=[999]).start() or 1)
        awaited = pool.submit(asyncio.sleep, 0, "awake")
        locked = pool.submit(throw, lambda: OSError(5, "disk"), lock=threading.Lock, row=int)
        frozen = pool.submit(throw, lambda: Frozen(3))
        relative, absolute = pool.submit(open, "data.csv"), pool.submit(open, "/no/data.csv")
    assert (awaited.result(), frozen.exception()) == ("awake", Frozen(3))
    assert "left threads running" in str(threaded.exception())
    assert (locked.exception().errno, vars(locked.exception())) == (5, {"lock": None, "row": 0})
    assert "files=" in str(relative.exception().__cause__)
    assert "files=" not in str(absolute.exception().__cause__)


def test_a_node_without_uv_says_what_to_install(tmp_path):
    Path("bash").symlink_to(shutil.which("bash"))
    with Executor(requirements=[], env={"PATH": tmp_path, "HOME": tmp_path}) as pool:
        with pytest.raises(TaskFailed, match="needs uv. Install it on (rabbit|otter|badger)"):
            pool.submit(int).result()


def test_numbers_of_any_kind(client):
    words = ["echo", 3, numpy.float32(0.5), numpy.int64(7)]
    task = client.run(words, cpus=numpy.int64(1), gpus=Fraction(1, 2), tty=numpy.False_).wait()
    assert (task.logs(), task.fields["resources"]) == ("3 0.5 7\n", {"cpus": 1, "gpus": 0.5})


def test_the_typed_options_are_the_fields_of_a_submission(client):
    api = client.request("GET", "/openapi.json")
    [fields] = {
        frozenset(schema["properties"])
        for schema in api["components"]["schemas"].values()
        if "sealedEnvironment" in schema.get("properties", ())
    }
    options = _options.fields_of(dict.fromkeys(TaskOptions.__annotations__, {}))
    assert {"type", "command", *options} == fields


def test_a_secret_reaches_commands_and_calls_and_is_masked(client, monkeypatch):
    monkeypatch.setenv("WORD", "carrot")
    task = client.run('echo "$WORD ${#WORD}"', secrets=["WORD"]).wait()
    assert (task.logs(), task.fields["secretNames"]) == ("*** 6\n", ["WORD"])
    with Executor(python=sys.executable, secrets=["WORD"]) as pool:
        assert pool.submit(lambda: len(os.environ["WORD"])).result() == 6
    for name in ("NO_SUCH_WORD", "WORD=carrot", "carrot"):
        with pytest.raises(BlanketError) as refusal:
            client.run("true", secrets=[name])
        assert refusal.value.code == "FIELD_INVALID"
        assert "carrot" not in str(refusal.value)


def test_a_mistyped_option_and_a_write_to_a_copied_memmap_fail():
    for name in ("memroy", "mem_gb"):
        with pytest.raises(BlanketError, match="did you mean memory="):
            Executor(**{name: 4})
    with Executor(python=sys.executable) as pool:
        shared = numpy.memmap("out.bin", mode="w+", shape=2)
        assert pool.submit(len, shared).result() == 2
        with pytest.raises(ValueError, match="read-only"):
            pool.submit(lambda array: array.fill(1), shared).result()
