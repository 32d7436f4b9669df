"""A program written against the release. It prints its results for python.test.ts."""

import json
import sys
from pathlib import Path

import joblib

import blanket_client
import blanket_client.joblib
from blanket_client import BlanketError, Client, Executor, TaskFailed

client = Client()


def raised(kind, call):
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"expected {kind.__name__}")


def files():
    Path("project").mkdir()
    Path("project/in.txt").write_text("uploaded\n")
    task = client.run("tee out.txt < project/in.txt", files=["project"])
    return {
        "followed": "".join(task.follow()),
        "read": task.wait().read("out.txt").decode(),
        "downloaded": (task.download("out") / "out.txt").read_text(),
    }


def key():
    first, second = (client.run("true", key="once") for _ in range(2))
    reused = raised(BlanketError, lambda: client.run("false", key="once"))
    return {"isSameTask": first.id == second.id == client.task("once").id, "reused": reused.code}


def failure():
    task = client.run("echo broken >&2; exit $CODE", env={"CODE": 3})
    error = raised(TaskFailed, task.wait)
    return {"exitCode": error.task["exitCode"], "stderr": task.logs("stderr")}


def cancel():
    task = client.run("true", tags=["nobody"], labels={"team": "data"})
    listed = [each.state for each in client.tasks(label="team=data")]
    client.cancel(label="team=data")
    return {"listed": listed, "state": task.wait(check=False).state}


def pack():
    array = client.run("echo $BLANKET_ITEM | tee item", array={"range": "1-3", "pack": 2}).wait()
    saved = array.download("items")
    return {
        "logs": array.logs(),
        "members": len(array.members()),
        "files": [(saved / f"{item}/item").read_text() for item in (1, 2, 3)],
    }


def workflow():
    return client.submit("workflow_example").wait().state


def token():
    request = {"scope": "submit", "user": "ada", "types": ["echo_task"]}
    restricted = Client(token=client.request("POST", "/token/", request)["token"])
    return {
        "owner": restricted.submit("echo_task").wait().fields["owner"],
        "refused": raised(BlanketError, lambda: restricted.run("true")).code,
    }


def executor():
    with Executor(python=sys.executable) as pool:
        return {
            "length": len(pool.submit(lambda data: data * 2, bytes(1_000_000)).result()),
            "squares": list(pool.map(lambda n: n * n, range(4), chunksize=2)),
            "raised": type(pool.submit(lambda: 1 / 0).exception()).__name__,
        }


found = {
    use.__name__: use() for use in (files, key, failure, cancel, pack, workflow, token, executor)
}
with joblib.parallel_config("blanket", python=sys.executable):
    found["joblib"] = joblib.Parallel(n_jobs=2)(joblib.delayed(abs)(n) for n in (-1, -2))
print(json.dumps({"source": blanket_client.__file__, "found": found}))
