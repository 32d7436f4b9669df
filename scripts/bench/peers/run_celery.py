"""Usage: run_celery.py COMMAND SLOTS REDIS_PORT

Starts a Celery worker. Each line of stdin is a number of tasks to run as one group. The answer is
a line of JSON with the milliseconds and the bytes of output that were kept.
"""

import json
import os
import signal
import subprocess
import sys
import time

from celery import Celery, group
from redis import Redis

POLL_SECONDS = 0.01
TIMEOUT_SECONDS = 60
RESULTS_DATABASE = 1

command, slots, port = sys.argv[1:]
url = f"redis://127.0.0.1:{port}"
app = Celery(broker=f"{url}/0", backend=f"{url}/{RESULTS_DATABASE}")


@app.task(name="shell")
def shell(script):
    ended = subprocess.run(["sh", "-c", script], check=True, capture_output=True, text=True)
    return ended.stdout + ended.stderr


def run_round(results, tasks):
    batch = group([shell.s(command) for _ in range(tasks)])
    start = time.perf_counter()
    pending = batch.apply_async()
    # Counting keys is cheaper than the group's own wait, which decodes every result.
    while results.dbsize() < tasks:
        if time.perf_counter() - start > TIMEOUT_SECONDS:
            sys.exit(f"Only {results.dbsize()} of {tasks} tasks ended in time.")
        time.sleep(POLL_SECONDS)
    ms = (time.perf_counter() - start) * 1000
    outputs = pending.get(timeout=TIMEOUT_SECONDS)  # Raises if a task failed.
    results.flushdb()
    return {"ms": ms, "bytes": sum(map(len, outputs))}


def main():
    worker = os.fork()
    if worker == 0:
        os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
        # These three features coordinate several workers, and only cost time with one.
        alone = ["--without-gossip", "--without-mingle", "--without-heartbeat"]
        app.worker_main(["--quiet", "worker", f"--concurrency={slots}", *alone])
        return
    try:
        results = Redis("127.0.0.1", int(port), RESULTS_DATABASE)
        print("ready")
        for line in sys.stdin:
            print(json.dumps(run_round(results, int(line))))
    finally:
        os.kill(worker, signal.SIGTERM)


main()
