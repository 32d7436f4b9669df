"""Real nodes, a relay that can lose responses, and the examples of the Python pages."""

import os
import re
import select
import socket
import socketserver
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from blanket_client import Client

CHECKOUT = Path(__file__).parents[2]
BLANKET = CHECKOUT / "bin/blanket"
TOOLS = CHECKOUT / "node_modules/.test-tools"
CONFIG = """
slots = 3
fencing = false
stop_tasks = true
pass_environment = ["UV_*"]
resources = { cpus = 4, memory = "16GB", gpus = 1 }
"""


def eventually(condition):
    deadline = time.monotonic() + 120
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return value


class Node:
    def __init__(self, directory, *flags):
        directory.mkdir()
        (directory / "blanket.toml").write_text(CONFIG)
        self.directory, self.name, self.flags = directory, directory.name, flags
        self.start()

    def start(self):
        words = [BLANKET, "node", "--name", self.name, "--data", self.directory / "data"]
        words += ["--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", *self.flags]
        with open(self.directory / "log", "w") as log:
            self.process = subprocess.Popen(words, cwd=self.directory, stdout=log, stderr=log)

    @property
    def url(self):
        def printed():
            log = (self.directory / "log").read_text()
            found = re.search(r"https?://127\.0\.0\.1:[1-9]\d*(?=\D)", log)
            assert found or self.process.poll() is None, log
            return found

        return eventually(printed)[0]

    def kill(self):
        """Ends the node, its keeper and its tasks at once, as a power cut does."""
        node = psutil.Process(self.process.pid)
        for process in [node, *node.children(recursive=True)]:
            with suppress(psutil.NoSuchProcess):
                process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait()


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to a node, also as a forward proxy, and records what clients send."""

    daemon_threads = True

    def __init__(self, url):
        super().__init__(("127.0.0.1", 0), None)
        self.target = ("127.0.0.1", int(url.rpartition(":")[2]))
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.sent = bytearray()
        self.open = set()
        # Requests that begin with this arrive, but get no response.
        self.unanswered = None
        self.is_down = False
        # The connection that carries this byte of `sent` breaks.
        self.break_at = -1
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
        self.cut()

    def cut(self):
        for connection in list(self.open):
            with suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def finish_request(self, client, _):
        if self.is_down:
            return
        self.open.add(client)
        with suppress(OSError), socket.create_connection(self.target) as node:
            for end in (client, node):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.carry(client, node)
        self.open.remove(client)

    def carry(self, client, node):
        is_doomed = False
        while True:
            source = select.select([client, node], [], [])[0][0]
            data = source.recv(1 << 16)
            if not data or (source is node and is_doomed):
                return
            if source is node:
                client.sendall(data)
                continue
            self.sent += data
            is_doomed |= bool(self.unanswered and data.startswith(self.unanswered))
            if len(self.sent) - len(data) <= self.break_at < len(self.sent):
                return
            if data.startswith(b"CONNECT "):
                client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            else:
                node.sendall(data)


def pages():
    names = ["python.md", "python-reference.md"]
    return "".join((CHECKOUT / "docs" / name).read_text() for name in names)


def section(heading):
    return pages().split(f"# {heading}\n")[1]


def example(heading):
    return re.search(r"(?s)```\w+\n(.*?)```", section(heading))[1]


@contextmanager
def python(*words):
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen([sys.executable, *words], text=True, **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


def output_of(process):
    out, err = process.communicate()
    assert process.returncode == 0, err
    return out


def run_script(text):
    Path("script.py").write_text(text)
    with python("script.py") as process:
        return output_of(process)


def tasks(**filters):
    return [task.fields for task in Client(os.environ["BLANKET_URL"]).tasks(**filters)]


def write(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


def gate(name):
    """A function that returns once the test has created this file."""
    path = os.path.abspath(name)

    def wait(value=None):
        while not os.path.exists(path):
            time.sleep(0.05)
        return value

    return wait
