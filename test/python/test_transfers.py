import os
import select
from pathlib import Path

import pytest

from blanket_client import BlanketError, Client, _http
from support import Relay, eventually

SIZE = 2_000_000


class BreakingRelay(Relay):
    """Breaks a connection once it has carried `limit` bytes of responses."""

    limit = SIZE // 3
    received = 0

    def on_break(self):
        pass

    def carry(self, client, node):
        carried = 0
        while carried < self.limit:
            source = select.select([client, node], [], [])[0][0]
            if not (data := source.recv(1 << 14)):
                return
            if source is node:
                carried += len(data)
                self.received += len(data)
            (client if source is node else node).sendall(data)
        self.on_break()


@pytest.fixture
def relay(nodes, monkeypatch):
    monkeypatch.setattr(_http, "PAUSE_SECONDS", 0.001)
    # Only progress keeps a download going.
    with BreakingRelay(nodes[0].url) as relay, _http.patience(0):
        yield relay


@pytest.fixture(scope="module")
def ended(nodes):
    return Client().run(f"head -c {SIZE} /dev/urandom > data").wait()


@pytest.fixture(params=["read", "download"])
def fetch(request):
    if request.param == "read":
        return lambda task: task.read("data")
    return lambda task: (task.download("out", changed=True) / "data").read_bytes()


def test_a_broken_download_continues(relay, ended, fetch):
    assert fetch(Client(relay.url).task(ended.id)) == ended.read("data")
    assert SIZE < relay.received < SIZE * 1.2


def test_a_download_continues_through_another_node(nodes, relay, ended, fetch):
    def switch():
        relay.limit, other.limit = 0, SIZE // 2

    with BreakingRelay(nodes[1].url) as other:
        relay.limit, other.limit = SIZE * 3 // 4, 0
        relay.on_break = switch
        assert fetch(Client([relay.url, other.url]).task(ended.id)) == ended.read("data")
        assert 0 < other.received < other.limit


def test_a_download_without_progress_gives_up(relay, ended, fetch):
    relay.on_break = lambda: setattr(relay, "limit", 0)
    with pytest.raises(BlanketError) as raised:
        fetch(Client(relay.url).task(ended.id))
    assert raised.value.code == "NODE_UNREACHABLE" and not list(Path().glob("out/*"))


def test_a_file_that_changes_during_a_break_is_downloaded_again(client, relay, fetch):
    task = client.run("pwd; sleep 300")
    file = Path(eventually(task.logs).strip(), "data")
    for size in (SIZE, 10):
        file.write_bytes(os.urandom(SIZE))
        os.utime(file, (1, 1))

        def change(size=size):
            file.write_bytes(os.urandom(size))
            relay.limit = SIZE * 9

        relay.limit, relay.on_break = SIZE // 2, change
        assert fetch(Client(relay.url).task(task.id)) == file.read_bytes()
        assert relay.limit > SIZE
