import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from blanket_client import BlanketError

# The last two names sort differently by code points and by UTF-16 code units.
SCRIPT = r"""mkdir -p out/empty out/a && cd out && seq 300000 > a/big && cp a/big twin && : > none
echo true > run && chmod +x run && ln -s a/big link && echo key > .env
mkdir .git && echo password > .git/config
for name in a.b 'q"\t' 'caf\351' '\357\274\241' '\360\237\220\270'; do
  echo "$name" > "$(printf "$name")"
done"""


def contents(root):
    return {
        path.relative_to(root): path.is_file() and (path.read_bytes(), os.access(path, os.X_OK))
        for path in Path(root).rglob("*")
        if {".env", ".git"}.isdisjoint(path.parts)
    }


def test_data_sets(client):
    subprocess.run(["bash", "-c", SCRIPT], check=True)
    first = client.put_data("py-cats", "out")
    assert (first["version"], first["files"], first["created"]) == (1, 10, True)
    # The node writes the same manifest for the same files.
    task = client.run(SCRIPT).wait()
    again = client.put_data("py-cats", "out", from_task=task)
    assert (again["digest"], again["created"]) == (first["digest"], False)
    assert client.put_data("py-cats", "out/run")["version"] == 2

    assert contents(client.get_data("py-cats@1")) == contents("out")
    with ThreadPoolExecutor() as ranks:
        assert len(list(ranks.map(lambda _: client.get_data("py-cats@1", "all"), range(4)))) == 4
    Path("all/run").chmod(0o644)
    assert contents(client.get_data("py-cats@1", "all")) == contents("out")
    Path("py-cats/twin").write_text("mine")
    Path("py-cats/a/big").unlink()
    Path("py-cats/a").rmdir()
    Path("elsewhere").mkdir()
    Path("py-cats/a").symlink_to("../elsewhere")
    with pytest.raises(BlanketError) as raised:
        client.get_data("py-cats@1")
    assert (raised.value.code, Path("py-cats/twin").read_text()) == ("DOWNLOAD_FAILED", "mine")
    # An interrupted download has left a damaged beginning.
    staging = Path(f"py-cats/.blanket-data-{first['digest'][:24]}")
    staging.mkdir()
    [big] = client.request("GET", "/data/py-cats@1/files", prefix="twin")["files"]
    (staging / big["sha256"]).write_text("wrong")
    assert contents(client.get_data("py-cats@1", force=True)) == contents("out")
    assert contents("elsewhere") == {}

    assert "py-cats" in [each["name"] for each in client.data_sets()]
    assert sorted(client.remove_data("py-cats")) == [1, 2]
