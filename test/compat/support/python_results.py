"""The first run on a node makes a map, and the second one fetches its results."""

import io
import json
import logging
import os
import sys

import blanket_client
from blanket_client import Client, Executor

client, found, warnings = Client(), {}, io.StringIO()
logging.basicConfig(stream=warnings)
if list(client.tasks(name="earlier")):
    found["results"] = client.task("earlier").results()
    with Executor(here=True) as pool:
        futures = [pool.submit(os.getcwd) for _ in range(3)]
    found["isInOwnDirectory"] = all(one.result() == os.getcwd() for one in futures)
    found["warnings"] = warnings.getvalue().splitlines()
else:
    with Executor(python=sys.executable, name="earlier") as pool:
        list(pool.map(abs, [-1, -2, -3], chunksize=2))
print(json.dumps({"source": blanket_client.__file__, "found": found}))
