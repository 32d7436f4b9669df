"""A program that every release from 0.4.0 on can run. One run makes calls, and later ones fetch results."""

import json
import os
import sys

import blanket_client
from blanket_client import Client, Executor


def submit():
    with Executor(python=sys.executable, name="quotients") as pool:
        list(pool.map(lambda n: 6 // n, [1, 0, 3], chunksize=2, return_exceptions=True))
    os.environ["CREDENTIAL"] = "carrot"
    detached = Executor(here=True, detach=True, name="detached", tags=["detached"])
    detached.submit(lambda: os.getenv("CREDENTIAL"))


def ended():
    results = Client().task("quotients").results(return_exceptions=True)
    return [type(one).__name__ if isinstance(one, Exception) else one for one in results]


def waiting():
    return Client().task("detached").result()


step = {"submit": submit, "ended": ended, "waiting": waiting}[sys.argv[1]]
print(json.dumps({"source": blanket_client.__file__, "found": step()}))
