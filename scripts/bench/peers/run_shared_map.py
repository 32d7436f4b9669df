"""Usage: run_shared_map.py URL ITEMS BYTES

Maps over items that share one object of BYTES bytes, and prints what that cost in JSON.
"""

import json
import os
import re
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[3] / "clients/python/src"))
from blanket_client import Client, Executor


def counters():
    return {
        "seconds": time.perf_counter(),
        # The benchmark has its own network namespace.
        "sentBytes": int(re.search(r"\blo: *(\d+)", Path("/proc/net/dev").read_text())[1]),
        # Counts write() on any file system, but not send().
        "writtenBytes": int(re.search(r"wchar: (\d+)", Path("/proc/self/io").read_text())[1]),
    }


def main(url, count, size):
    shared = os.urandom(size)
    items = [(shared, index) for index in range(count)]
    before = counters()
    with Executor(client=Client(url), python=sys.executable) as pool:
        results = bytes(pool.map(lambda item: item[0][item[1]], items))
    assert results == shared[:count]
    print(json.dumps({name: value - before[name] for name, value in counters().items()}))


if __name__ == "__main__":
    main(sys.argv[1], *map(int, sys.argv[2:]))
