"""One node dies under several clients at once, because the cluster takes 30 s to give it up."""

import os
import threading
from pathlib import Path

import pytest

from blanket_client import Executor, NodeLost
from support import eventually, example, gate, output_of, python, tasks


def test_the_node_that_clients_call_is_killed(nodes, client, request):
    victim, *others = nodes
    for node in others:
        client.request("PUT", f"/node/{node.name}/cordon")
    once, again = Executor(name="once"), Executor(name="again", on_lost="rerun")
    is_killed, blocked = threading.Event(), threading.Semaphore(0)
    for cleanup in (once.terminate, again.terminate, is_killed.set):
        request.addfinalizer(cleanup)

    # A callback blocks each executor, so that the results are still on the victim when it dies.
    for pool in (once, again):
        pool.submit(gate("block")).add_done_callback(
            lambda _: (blocked.release(), is_killed.wait())
        )
    finish = gate("finish")

    def compute(size):
        return finish((os.environ["BLANKET_NODE"], bytes(size)))

    eventually(lambda: len(tasks(states="RUNNING")) == 2)
    small, large = once.submit(compute, 1), once.submit(compute, 9999)
    single, mapped = again.submit(compute, 9999), again.map(compute, [1, 9999])
    running = once.submit(gate("never"))
    eventually(lambda: len(tasks(name="once") + tasks(name="again")) == 7)
    Path("block").touch()
    assert blocked.acquire() and blocked.acquire()
    Path("finish").touch()
    for name in ("once", "again"):
        eventually(lambda name=name: len(tasks(name=name, states="SUCCESS")) == 3)
    eventually(lambda: tasks(name="once", states="RUNNING"))
    for node in others:
        client.request("PUT", f"/node/{node.name}/uncordon")

    with python("-c", example("scikit-learn and joblib")) as search:
        fits = eventually(lambda: tasks(name="joblib", states="active", node=victim.name))
        victim.kill()
        # Its next start removes what the killed tasks have left behind.
        request.addfinalizer(lambda: (victim.start(), victim.url))
        is_killed.set()
        assert output_of(search) == "{'gamma': 0.001}\n"

    assert client.task(fits[0]["id"]).fields["attempt"] > 1
    assert small.result()[0] == next(mapped)[0] == victim.name
    assert victim.name not in (single.result()[0], next(mapped)[0])
    for future in (large, running):
        with pytest.raises(NodeLost, match=victim.name):
            future.result()
    assert [task["attempt"] for task in tasks(name="once")] == [1] * 4
