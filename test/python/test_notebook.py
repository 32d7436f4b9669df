"""A search in a real Jupyter kernel outlives a lost network and a restart."""

import os
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

import pytest
from jupyter_client import KernelManager

from support import eventually

CUT_SECONDS = float(os.getenv("BLANKET_CUT_S") or 120)
# A client notices a silent network only when its event stream has been quiet for 45 seconds.
NOTICED_SECONDS = 90

# Calls from 3 on wait for the file "go". The values of odd ones are too large for a task's record.
FIRST_CELL = """
import time
from pathlib import Path
from blanket_client import Client, Executor

home = Path.cwd()

def note(file, number):
    with open(home / file, "a") as notes:
        notes.write(f"{number}\\n")

def score(number):
    return number, bytes(number % 2 * 9999)

def fit(number):
    print("fitting", number)
    note("started", number)
    while number >= 3 and not (home / "go").exists():
        time.sleep(0.05)
    note("ended", number)
    return score(number)
"""

SEARCH_CELL = """
import sys
import blanket_client.joblib
from joblib import Parallel, delayed, parallel_config

# One client has three nodes and two executors. The other has one node, under another name.
client = Client()
other = Client(client.urls[1].replace("127.0.0.1", "localhost"))
with Executor(client=client) as pool, Executor(2, client=client) as narrow:
    mapped = pool.map(fit, range(6))
    futures = [pool.submit(fit, 6), *(narrow.submit(fit, number) for number in range(7, 12))]
    accepted = [future.task for future in futures[:3]]
    with parallel_config(backend="blanket", client=other, python=sys.executable):
        fitted = Parallel(n_jobs=2, batch_size=1)(map(delayed(fit), range(12, 18)))
    values = [*mapped, *(future.result() for future in futures), *fitted]
assert values == [score(number) for number in range(18)]
"""

DETACHED_CELL = """
try:
    with Executor(2, detach=True, name="search") as pool:
        for number, _ in pool.map(fit, range(6)):
            note("received", number)
except KeyboardInterrupt:
    Path("interrupted").touch()
    raise
"""

FETCH_CELL = """
from blanket_client import Client

assert "fit" not in globals()
search = Client().task("search")
assert search.state == "RUNNING", search
open("go", "w").close()
assert search.results() == [(number, bytes(number % 2 * 9999)) for number in range(6)]
print([call.logs() for call in search.members()])
"""


class Notebook:
    def __init__(self):
        # The Unix sockets are in the working directory. Another process could take a TCP port.
        self.manager = KernelManager(transport="ipc", ip="kernel")
        # Without installed kernels, Jupyter uses this interpreter.
        self.manager.kernel_spec_manager.kernel_dirs = []
        self.manager.start_kernel(env=os.environ | {"IPYTHONDIR": os.path.abspath("ipython")})
        self.kernel = self.manager.client()
        self.kernel.start_channels(hb=False)

    def start(self, code):
        self.kernel.wait_for_ready()
        self.cell = self.kernel.execute(code)

    def run_until(self, condition):
        def has_ended():
            shell = self.kernel.shell_channel
            return shell.msg_ready() and shell.get_msg()["parent_header"]["msg_id"] == self.cell

        eventually(lambda: condition() or has_ended())
        assert condition(), self.output()

    def output(self):
        """Waits for the cell's end, and returns its stdout and stderr."""
        printed = {"stdout": "", "stderr": ""}
        while True:
            message = self.kernel.get_iopub_msg()
            kind, content = message["msg_type"], message["content"]
            if message["parent_header"].get("msg_id") != self.cell:
                continue
            assert kind != "error", "\n".join(content["traceback"])
            if kind == "stream":
                printed[content["name"]] += content["text"]
            elif content.get("execution_state") == "idle":
                return printed["stdout"], printed["stderr"]


@pytest.fixture
def notebook(client):
    notebook = Notebook()
    yield notebook
    notebook.kernel.stop_channels()
    notebook.manager.shutdown_kernel(now=True)


def noted(file):
    return sorted(map(int, Path(file).read_text().split())) if Path(file).exists() else []


@contextmanager
def clients_cut_off(nodes):
    """Drops packets as they arrive, so no sender gets an error. Nodes still reach each other."""
    assert not os.path.samefile("/proc/self/ns/net", f"/proc/{os.getppid()}/ns/net")
    ports = ", ".join(node.url.rpartition(":")[2] for node in nodes)
    rules = f"""
        add table inet cut
        add chain inet cut input {{ type filter hook input priority 0; }}
        add rule inet cut input tcp dport {{ {ports} }} drop
        add rule inet cut input tcp sport {{ {ports} }} drop
    """
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table inet cut"], check=True)


@pytest.mark.timeout(CUT_SECONDS + 300)
def isolated_search(nodes, notebook):
    """The fixture `isolated_run` runs this in a network namespace of its own."""
    notebook.start(FIRST_CELL + SEARCH_CELL)
    submitted = [*range(9), 12, 13]
    notebook.run_until(lambda: noted("started") == submitted)
    with clients_cut_off(nodes):
        Path("go").touch()
        time.sleep(CUT_SECONDS)
        eventually(lambda: noted("ended") == submitted)

    _, stderr = notebook.output()
    assert noted("started") == list(range(18))
    warnings = stderr.splitlines()
    assert all("no connection to the cluster" in line for line in warnings), stderr
    for host in ("127.0.0.1", "localhost"):
        count = sum(host in line for line in warnings)
        assert count == 1 or (count == 0 and CUT_SECONDS < NOTICED_SECONDS), (host, stderr)


@pytest.mark.timeout(CUT_SECONDS + 360)
def test_a_notebook_loses_its_network(isolated_run):
    process, log = isolated_run
    assert process.wait() == 0, log.read_text()


def test_a_notebook_is_restarted_halfway(notebook):
    notebook.start(FIRST_CELL + DETACHED_CELL)
    notebook.run_until(
        lambda: noted("received") == [0, 1, 2] and noted("started") == [0, 1, 2, 3, 4]
    )
    # The old kernel must get to its exit handlers, however slow the machine is.
    notebook.manager.shutdown_wait_time = 120
    notebook.manager.restart_kernel()
    assert Path("interrupted").exists()

    notebook.start(FETCH_CELL)
    logs = [f"fitting {number}\n" for number in range(6)]
    assert notebook.output() == (f"{logs}\n", "")
    assert noted("started") == list(range(6))
