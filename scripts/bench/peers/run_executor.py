"""Usage: run_executor.py SECONDS SLOTS [URL]

Maps a function that computes for SECONDS over as many items as each line of stdin says: on the node
at URL, or else in a pool of processes. The time includes the executor's start and shutdown.
"""

import json
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[3] / "clients/python/src"))
from blanket_client import Client, Executor


def compute(item, seconds):
    end = time.process_time() + seconds
    while time.process_time() < end:
        pass
    return item


def main(seconds, slots, url=None):
    print("ready")
    for count in map(int, sys.stdin):
        start = time.perf_counter()
        if url:
            pool = Executor(client=Client(url), python=sys.executable)
        else:
            pool = ProcessPoolExecutor(int(slots))
        with pool:
            results = list(pool.map(compute, range(count), [float(seconds)] * count, chunksize=50))
        assert results == list(range(count))
        print(json.dumps({"ms": (time.perf_counter() - start) * 1000, "bytes": 0}))


if __name__ == "__main__":
    main(*sys.argv[1:])
