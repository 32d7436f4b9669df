import json
import os
import signal
import subprocess
import sys
import venv
from collections import defaultdict
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from blanket_client import Client
from support import TOOLS, Node, Relay, eventually

# As it was before `nodes` changed it.
ENVIRONMENT = os.environ | {"PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin"}


@pytest.fixture(scope="session")
def nodes(tmp_path_factory):
    root = tmp_path_factory.mktemp("nodes")
    # A shell starts a background job with SIGINT ignored, and children would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for name in list(os.environ):
        if name.startswith(("BLANKET_", "UV_")) or name.lower().endswith("_proxy"):
            del os.environ[name]
    # The nodes have a Python without any package, and uv.
    venv.create(root / "bare", symlinks=True)
    (root / "bare/bin/uv").symlink_to(TOOLS / "pytest/bin/uv")
    (root / "uv.toml").write_text(f"no-index = true\nfind-links = ['{TOOLS}/pytest/wheels']\n")
    os.environ.update(
        PATH=f"{root}/bare/bin:{os.environ['PATH']}",
        XDG_CACHE_HOME=f"{root}/cache",
        XDG_CONFIG_HOME=f"{root}/config",
        XDG_STATE_HOME=f"{root}/state",
        UV_CACHE_DIR=f"{root}/uv",
        UV_CONFIG_FILE=f"{root}/uv.toml",
        UV_OFFLINE="1",
    )
    with ExitStack() as stack:

        def start(name, *flags):
            node = Node(root / name, *flags)
            stack.callback(node.stop)
            return node

        first = start("rabbit")
        token = Client(first.url).request("POST", "/cluster/join-token")["token"]
        started = [first, start("otter", "--join", token), start("badger", "--join", token)]
        client = Client([node.url for node in started])
        eventually(lambda: len(client.run("true").wait().fields["voters"]) == 3)
        os.environ["BLANKET_URL"] = ",".join(client.urls)
        yield started


@pytest.fixture(autouse=True)
def client(nodes, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    client = Client()
    yield client
    client.cancel(types="bash_task")


@pytest.fixture
def relay(nodes):
    with Relay(nodes[0].url) as relay:
        yield relay


@pytest.fixture(scope="session")
def isolated_run(tmp_path_factory):
    """A second pytest for the functions `isolated_*`, with its own network namespace and nodes."""
    is_root = os.geteuid() == 0
    probe = ["sh", "-c", "unshare --net sh -c 'ip link && nft list ruleset'"]
    tried = subprocess.run(probe, env=ENVIRONMENT, capture_output=True, text=True)
    if tried.returncode != 0:
        stop = pytest.fail if is_root and os.getenv("CI") == "true" else pytest.skip
        stop(f"needs root, ip and nft: {tried.stderr.strip()}")
    root = tmp_path_factory.mktemp("net")
    words = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    words += [sys.executable, "-m", "pytest", Path(__file__).with_name("test_notebook.py")]
    words += ["-o", "python_functions=isolated_", "--basetemp", root / "t"]
    with (
        open(root / "log", "w") as log,
        subprocess.Popen(words, env=ENVIRONMENT, stdout=log, stderr=log) as process,
    ):
        yield process, root / "log"
        process.send_signal(signal.SIGINT)


@pytest.fixture(scope="session", autouse=True)
def start_isolated_run(nodes, request):
    """It mostly waits, so it starts before the first test, and the last test has its outcome."""
    if any("isolated_run" in item.fixturenames for item in request.session.items):
        # pytest raises these again for the test that uses the fixture.
        with suppress(pytest.skip.Exception, pytest.fail.Exception):
            request.getfixturevalue("isolated_run")


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: item.path.name == "test_lost_node.py")
    items.sort(key=lambda item: "isolated_run" in item.fixturenames)


def pytest_addoption(parser):
    parser.addoption("--report", help="write the results to this file, for scripts/ci/reports.ts")


STATUSES = {"passed": "passed", "failed": "failed", "error": "failed"}


def pytest_terminal_summary(terminalreporter, config):
    if path := config.getoption("--report"):
        by_file = defaultdict(list)
        # Setups and teardowns that passed are of the kind "". Only their time counts.
        for kind in ("", *STATUSES):
            for report in terminalreporter.stats.get(kind, []):
                by_file[config.rootpath / report.fspath].append((kind, report))
        files = [file_report(name, reports) for name, reports in by_file.items()]
        Path(path).write_text(json.dumps({"testResults": files}))


def file_report(name, reports):
    tests = [
        {"status": STATUSES[kind], "fullName": report.head_line} for kind, report in reports if kind
    ]
    return {
        "name": str(name),
        "status": "failed" if any(report.failed for _, report in reports) else "passed",
        "message": "",
        "startTime": 0,
        # The report of a file that cannot be imported has no duration.
        "endTime": 1000 * sum(getattr(report, "duration", 0) for _, report in reports),
        "assertionResults": tests,
    }
