"""Usage: run_hyperqueue.py COMMAND SLOTS

Starts HyperQueue in the current directory. Each line of stdin is a number of tasks to run as one
job. The answer is a line of JSON with the milliseconds and the bytes of output that were kept.
"""

import json
import os
import select
import sys
import tempfile
import time
from pathlib import Path

from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig

TIMEOUT_SECONDS = 60


def run_round(client, command, tasks):
    directory = Path(tempfile.mkdtemp(dir=".")).resolve()
    os.mkfifo(directory / "done")
    done = os.open(directory / "done", os.O_RDWR)
    job = Job(default_workdir=directory)
    members = [
        job.program(["sh", "-c", command], stdout=f"{index}.out", stderr=f"{index}.err")
        for index in range(tasks)
    ]
    # HyperQueue's own wait polls once a second. This task runs only if all others succeeded.
    job.program(["sh", "-c", "echo >done"], deps=members, stdout=None, stderr=None)

    start = time.perf_counter()
    submitted = client.submit(job)
    readable, _, _ = select.select([done], [], [], TIMEOUT_SECONDS)
    ms = (time.perf_counter() - start) * 1000
    os.close(done)
    if not readable:
        sys.exit(f"The job did not succeed in time: {client.get_failed_tasks(submitted)}")
    kept = sum((directory / f"{index}.out").stat().st_size for index in range(tasks))
    return {"ms": ms, "bytes": kept}


def main(command, slots):
    server = os.path.abspath(tempfile.mkdtemp(dir="."))
    with LocalCluster(server, WorkerConfig(cores=int(slots))) as cluster:
        client = cluster.client()
        print("ready")
        for line in sys.stdin:
            print(json.dumps(run_round(client, command, int(line))))


main(*sys.argv[1:])
