"""The first run on a node makes a map, and the second one fetches its results."""

import json
import sys

import blanket_client
from blanket_client import Client, Executor

client, found = Client(), {}
if list(client.tasks(name="earlier")):
    found["results"] = client.task("earlier").results()
else:
    with Executor(python=sys.executable, name="earlier") as pool:
        list(pool.map(abs, [-1, -2, -3], chunksize=2))
print(json.dumps({"source": blanket_client.__file__, "found": found}))
