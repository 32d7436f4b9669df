"""An external worker for Blanket that uses only Python's standard library:

    python3 worker.py http://127.0.0.1:8773 linux,bash
"""
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

URL, TAGS = sys.argv[1:]
TOKEN = os.environ.pop("BLANKET_TOKEN", "")  # Removed, so that the commands do not inherit it.
HEADERS = {"Authorization": f"Bearer {TOKEN}"} if TOKEN else {}


def call(method, path, body=None, retry_seconds=float("inf")):
    """Sends a request, and retries for up to `retry_seconds` while the node is unavailable."""
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    since = time.monotonic()
    while True:
        try:
            with urlopen(Request(URL + path, data, HEADERS, method=method), timeout=90) as response:
                return response.read()
        except OSError as error:
            is_refused = isinstance(error, HTTPError) and error.code not in (429, 503)
            if is_refused or time.monotonic() - since > retry_seconds:
                raise
        time.sleep(1)


def work(folder, log, task, argv, environment, lease):
    path, results = f"/task/{task['id']}", f"/results/{task['id']}/"
    attempt, query = {"attempt": task["attempt"]}, f"?attempt={task['attempt']}"
    call("PUT", f"{path}/run", attempt)  # The work may start only after this succeeds.
    if task["files"]:  # The node has unpacked the uploads into the task's directory.
        archive = call("GET", f"{path}/archive.tar.gz")
        subprocess.run(["tar", "xzf", "-"], cwd=folder, input=archive, check=True)
    env = {**os.environ, **environment, "BLANKET_URL": URL}
    command = subprocess.Popen(argv, cwd=folder, env=env, stdout=log, stderr=log,
                               start_new_session=True)
    sent, is_done = 0, False
    try:
        while not is_done:
            is_done = command.poll() is not None
            while part := os.pread(log.fileno(), 256 * 1024, sent):
                call("POST", f"{path}/log{query}", part, lease)
                sent += len(part)
            call("PUT", f"{path}/run", attempt, lease)  # Heartbeat.
            time.sleep(0 if is_done else 0.5)
        for file in filter(Path.is_file, folder.rglob("*")):
            call("PUT", results + quote(str(file.relative_to(folder))) + query, file.read_bytes())
    except OSError:  # Cancelled, timed out or reassigned, or the node is unreachable.
        if command.poll() is None:
            os.killpg(command.pid, signal.SIGKILL)
    code = command.wait()
    call("PUT", f"{path}/finish", {**attempt, "exitCode": code if code >= 0 else 128 - code})


worker = None
while True:
    try:
        if worker is None:
            registered = call("POST", "/worker/", {"tags": TAGS, "external": True})
            worker = json.loads(registered)[0]["id"]
        if claim := call("POST", f"/task/claim/{worker}?wait=30s"):
            with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as log:
                work(Path(folder), log, **json.loads(claim))
    except HTTPError as error:
        print(error.read().decode(), file=sys.stderr)
        if error.code in (401, 403):
            sys.exit(1)
        worker = None  # The lease expired or the node restarted, so register again.
