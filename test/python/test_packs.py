from pathlib import Path

import pytest

# Item 0 prints too much for the list of items, and item 2 leaves nothing.
LINE = """case $BLANKET_INDEX in
0) seq 60000; [ ! -d data ] || ln -s data/a best;;
1) echo no >&2; rm -f data/a; echo new > made; exit 3;;
esac"""


def tree(root):
    return {
        str(path.relative_to(root)): (path.is_symlink(), path.is_file() and path.read_bytes())
        for path in root.rglob("*")
    }


@pytest.mark.parametrize("case", ["uploads", "no uploads"])
def test_packs_change_neither_logs_nor_downloads(client, case):
    Path("data").mkdir()
    for name in "ab":
        Path("data", name).write_text(name)
    files = ["data"] if case == "uploads" else []
    plain = client.run(LINE, files=files, array={"range": "0-2"})
    packed = client.run(LINE, files=files, array={"range": "0-2", "pack": 3}).wait(check=False)
    plain.wait(check=False)
    assert len(packed.members()) == 1
    for stream in ("both", "stdout", "stderr"):
        assert packed.logs(stream) == plain.logs(stream)
    for changed in (False, True):
        expected = tree(plain.download(f"plain-{changed}", changed=changed))
        assert tree(packed.download(f"packed-{changed}", changed=changed)) == expected


def test_patterns_that_grow_too_long_for_a_pack_still_apply(client):
    packed = client.run("touch kept dropped", array={"range": "1-2", "pack": 2}).wait()
    exclude = ["dropped", *(f"p{number}" for number in range(250))]
    saved = packed.download("out", exclude=exclude)
    assert (saved / "1/kept").exists() and not (saved / "1/dropped").exists()


def test_a_download_has_a_row_for_each_item_of_a_batch(client):
    array = {"matrix": {"N": [1, 2]}, "batch": 2}
    saved = client.run("echo loss=3 > $BLANKET_OUTPUT", array=array).wait().download("out")
    assert (saved / "blanket.items.csv").read_text().splitlines() == [
        "folder,state,item,N,loss",
        "1,SUCCESS,N=1,1,3",
        "1,SUCCESS,N=2,2,3",
    ]


def test_a_download_has_the_results_of_nested_and_packed_arrays(client):
    line = r"""[ $N = 2 ] || printf 'loss=-1e-3\nN==1;"\n' > $BLANKET_OUTPUT"""
    inner = {"in": {"command": line, "matrix": {"N": [1, 2]}, "pack": 2}}
    outer = {
        "s": {"type": "sweep_inner", "matrix": {"state": ["a"]}},
        "t": {"command": "echo item=é > $BLANKET_OUTPUT", "each": ["x"], "needs": ["s"]},
    }
    client.request("PUT", "/task_type/sweep_inner", {"steps": inner})
    client.request("PUT", "/task_type/sweep_outer", {"steps": outer})
    saved = client.submit("sweep_outer").wait().download("out")
    assert (saved / "blanket.items.csv").read_bytes().decode().split("\r\n") == [
        "folder,state,item,row_state,N,result_N,result_item,loss",
        "s/1,SUCCESS,state=a,a,,,,",
        's/1/in/1,SUCCESS,N=1,a,1,"\'=1;""",,-1e-3',
        "s/1/in/2,SUCCESS,N=2,a,2,,,",
        "t/1,SUCCESS,x,,,,é,",
        "",
    ]
