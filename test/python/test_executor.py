import asyncio
import concurrent.futures as futures
import os
import signal
import sys
import threading
import time
from pathlib import Path

import pytest

from blanket_client import (
    BlanketError,
    Client,
    Executor,
    OutOfMemory,
    TaskFailed,
    TaskTimedOut,
    _template,
)
from support import eventually, gate, python, run_script, tasks, write


@pytest.fixture
def pool():
    pool = Executor()
    yield pool
    pool.terminate()


def test_values_of_any_size_come_back_in_order(pool):
    large = os.urandom(2_000_000)
    assert pool.submit(lambda a, fn: a + fn, large, fn=b"!").result() == large + b"!"
    items = [b"", large, b"a", large]
    assert list(pool.map(lambda item: item, items)) == items
    assert list(pool.map(pow, range(5), iter(lambda: 2, 0), chunksize=3)) == [0, 1, 4, 9, 16]
    assert list(pool.map(abs, [])) == []


def test_asyncio_can_use_it(pool):
    async def main():
        return await asyncio.get_running_loop().run_in_executor(pool, os.chdir, "/")

    assert asyncio.run(main()) is None


def test_an_exception_keeps_its_class_attributes_and_traceback(pool):
    class Odd(Exception):
        def __init__(self, count, unit="frogs"):
            super().__init__(f"{count} {unit}")
            self.count = count

    def throw(make):
        raise make()

    odd, missing, locked = (
        pool.submit(throw, make).exception()
        for make in (lambda: Odd(3), lambda: open("absent"), lambda: ValueError(threading.Lock()))
    )
    assert (type(odd), str(odd), odd.count) == (Odd, "3 frogs", 3)
    assert "in throw" in str(odd.__cause__) and __file__ in str(odd.__cause__)
    assert (type(missing), missing.filename) == (FileNotFoundError, "absent")
    assert type(locked) is ValueError and "lock" in str(locked)


def test_a_bad_call_fails_alone(pool):
    class Unloadable:
        def __reduce__(self):
            return int, ("x",)

    expected = {
        pool.submit(id, threading.Lock()): TypeError,
        pool.submit(threading.Lock): TypeError,
        pool.submit(Unloadable): ValueError,
        pool.submit(sys.exit, 3): SystemExit,
        pool.submit(os._exit, 0): TaskFailed,
        pool.submit(signal.raise_signal, signal.SIGKILL): TaskFailed,
    }
    assert {future: type(future.exception()) for future in expected} == expected
    assert pool.submit(abs, -1).result() == 1


@pytest.mark.parametrize(
    ("options", "call", "error", "text"),
    [
        ({"timeout": 1}, lambda: time.sleep(999), TaskTimedOut, "timeout="),
        ({"memory": "50MB"}, lambda: (b"x" * 10**8, time.sleep(999)), OutOfMemory, "50 MB"),
        ({"python": "/no such/python"}, int, TaskFailed, "/no such/python"),
        ({"requirements": ["absent"]}, int, TaskFailed, "absent"),
        ({"priority": "high"}, int, BlanketError, "priority"),
    ],
)
def test_a_failure_names_its_cause(options, call, error, text):
    with Executor(**options) as pool, pytest.raises(error, match=text):
        pool.submit(call).result()


def test_another_version_of_python_is_explained(monkeypatch):
    monkeypatch.setattr(_template, "VERSION", "3.99")
    with Executor() as pool, pytest.raises(TaskFailed, match=r"Python 3\.99, but .* is Python 3"):
        pool.submit(int).result()


def test_own_packages_and_a_requirements_file(pool, monkeypatch):
    text = "def f():\n import humanize\n return humanize.ordinal(2)"
    write({"own/__init__.py": "", "own/part.py": text, "needs.txt": "humanize>=4"})
    monkeypatch.syspath_prepend(os.getcwd())
    from own import part

    assert "modules=" in str(pool.submit(part.f).exception().__cause__)
    with Executor(modules=[part], requirements="needs.txt", cwd="/") as other:
        assert other.submit(part.f).result() == "2nd"


def test_retries_in_a_pool(client):
    client.request("PUT", "/pool/calls/limit", {"limit": 1})
    with Executor(retries=1, pool="calls") as pool:
        assert list(pool.map(lambda n: n / (int(os.environ["BLANKET_ATTEMPT"]) - 1), [5])) == [5]


def test_max_workers_and_cancel():
    with Executor(1, name="limited") as pool:
        first, second, third = (pool.submit(gate("go"), n) for n in range(3))
        eventually(first.running)
        assert (first.cancel(), second.cancel()) == (False, True)
        pool.shutdown(wait=False, cancel_futures=True)
        futures.wait([second, third])
        Path("go").touch()
    assert (first.result(), third.cancelled(), len(tasks(name="limited"))) == (0, True, 1)
    with pytest.raises(RuntimeError):
        pool.submit(int)


def test_a_map_that_is_left_or_times_out_is_cancelled(pool):
    for _ in pool.map(time.sleep, [0, 999]):
        eventually(lambda: tasks(states="RUNNING", members=True))
        break
    with pytest.raises(futures.TimeoutError):
        list(pool.map(time.sleep, [999], timeout=0.1))
    pool.shutdown()
    eventually(lambda: not tasks(states="active,queued", members=True))


@pytest.mark.parametrize("count", [2, 300])
def test_started_calls_finish_when_another_fails(count, client):
    here, fail, finish = Path.cwd(), gate("fail"), gate("finish")

    def convert(n):
        if n == 0:
            raise fail(ValueError("bad row"))
        (here / f"{n}.out").write_text("half")
        (here / f"{n}.out").write_text(finish("whole"))

    with Executor(name=f"rows-{count}") as pool:
        values = pool.map(convert, range(count))
        eventually(lambda: list(here.glob("*.out")))
        Path("fail").touch()
        with pytest.raises(ValueError, match="bad row"):
            list(values)
        eventually(lambda: not tasks(parent=f"rows-{count}", states="WAITING,PAUSED"))
        Path("finish").touch()
    texts = [path.read_text() for path in here.glob("*.out")]
    assert set(texts) == {"whole"} and len(texts) < 30
    later = client.task(f"rows-{count}").results(return_exceptions=True)
    assert (len(later), later.count(None), type(later[0])) == (count, len(texts), ValueError)


def test_cancel_futures_spares_the_calls_that_have_started():
    with Executor(name="spared", cpus=4) as pool:
        mapped = pool.map(gate("go"), range(2))
        eventually(lambda: len(tasks(states="RUNNING", members=True)) == 3)
        singles = [pool.submit(gate("go"), 7) for _ in range(3)]
        eventually(lambda: any(one.task.refresh().state == "RUNNING" for one in singles))
        unstarted = pool.map(abs, range(100))
        eventually(lambda: len(tasks(name="spared")) == 5)
        pool.shutdown(wait=False, cancel_futures=True)
        with pytest.raises(futures.CancelledError):
            next(unstarted)
        eventually(lambda: sum(one.cancelled() for one in singles) == 2)
        Path("go").touch()
    assert [*mapped, *(one.result() for one in singles if not one.cancelled())] == [0, 1, 7]


def test_tasks_that_others_cancel_or_remove(client):
    with Executor(name="taken", tags=["absent"]) as pool:
        single, mapped = pool.submit(int), pool.map(abs, range(5000))
        eventually(lambda: len(tasks(name="taken")) == 2)
        [task] = [task for task in tasks(name="taken") if not task["group"]]
        client.request("DELETE", f"/task/{task['id']}")
        client.cancel(name="taken")
    assert task["id"] in str(single.exception())
    with pytest.raises(TaskFailed, match="STOPPED"):
        next(mapped)


@pytest.mark.parametrize(
    "line",
    [
        "with pool: list(pool.map(time.sleep, [999] * 2))",
        "with pool: pool.submit(time.sleep, 999)",
        "pool.submit(time.sleep, 999).result()",
    ],
)
def test_ctrl_c_cancels(line, tmp_path):
    start = f"import time, blanket_client as b; pool = b.Executor(name='{tmp_path.name}')"
    with python("-c", f"{start}\n{line}") as program:
        eventually(lambda: tasks(name=tmp_path.name, states="RUNNING"))
        program.send_signal(signal.SIGINT)
        assert program.communicate()[1].endswith("KeyboardInterrupt\n")
    assert [task["state"] for task in tasks(name=tmp_path.name)] == ["STOPPED"]


def test_a_program_waits_for_its_calls_at_exit():
    call = "submit(len, bytes(9999)).add_done_callback(lambda done: print(done.result()))"
    assert run_script(f"import blanket_client; blanket_client.Executor().{call}") == "9999\n"


def test_many_futures_wait_on_one_connection(relay):
    count = int(os.getenv("FUTURES", "200"))
    client = Client(relay.url)
    pool = Executor(client=client, name="many", tags=["absent"])
    waiting = [pool.submit(abs, n) for n in range(count)]
    eventually(lambda: Client().request("GET", "/task/", name="many", count=True) == count)
    eventually(lambda: len(relay.open) == 1)
    assert relay.sent.count(b"GET /events") == 1
    pool.terminate()
    assert all(future.cancelled() for future in waiting)
    assert len(tasks(name="many", states="STOPPED")) == count


def test_ends_are_found_after_a_broken_stream(relay):
    with Executor(client=Client(relay.url), name="missed") as pool:
        mapped, single = pool.map(gate("go"), [1, 2]), pool.submit(gate("go"), 3)
        eventually(single.running)
        relay.unanswered = b"GET /events"
        relay.cut()
        Path("go").touch()
        eventually(lambda: len(tasks(name="missed", states="SUCCESS")) == 2)
        relay.unanswered = None
        assert [*mapped, single.result()] == [1, 2, 3]
