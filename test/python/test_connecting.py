import getpass
import json
import os
import random
import socket
import subprocess
from pathlib import Path

import psutil
import pytest

from blanket_client import BlanketError, Client, Executor
from blanket_client._connection import Node as Connection
from blanket_client._settings import parse_addresses, proxy_for, resolve, shown
from support import BLANKET, TOOLS, Node, Relay, eventually, tasks, write

CONTEXTS = {name: {"urls": [f"http://{name}"], "token": name} for name in ("lab", "work")}


@pytest.fixture
def settings(monkeypatch, tmp_path):
    """Resolves the first address and the token, without connecting."""
    monkeypatch.delenv("BLANKET_URL")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    file = {"version": 1, "current": "lab", "contexts": CONTEXTS}
    write({"blanket/contexts.json": json.dumps(file), "blanket/blanket.toml": "http = '0.0.0.0:9'"})

    def find(url=None, context=None, **variables):
        with monkeypatch.context() as patch:
            for name, value in variables.items():
                patch.setenv(f"BLANKET_{name}", value)
            found = resolve(url, None, None, context)
        return shown(found.addresses[0]), found.token

    return find


def test_precedence(settings):
    assert settings() == settings(URL="", TOKEN="") == ("http://lab", "lab")
    assert settings(TOKEN="own") == ("http://lab", "own")
    assert settings(CONTEXT="work") == settings("work", "work") == ("http://work", "work")
    assert settings(context="work", URL="other", TOKEN="other") == ("http://work", "work")
    assert settings(URL="a", CONTEXT="work") == settings("a", URL="b") == ("http://a", None)
    assert settings(context="local") == settings(TASK_ID="1") == ("http://127.0.0.1:9", None)
    assert settings(context="local", HTTP="7", TLS_CERT="c") == ("https://127.0.0.1:7", None)


def test_a_token_goes_nowhere_else(settings):
    write({"blanket.toml": 'http = "other:1"'})
    for given in (("other", "lab"), (None, "absent"), (None, "local")):
        with pytest.raises(BlanketError):
            settings(*given)
    assert settings(context="local", CONFIG="blanket.toml")[0] == "http://other:1"


def test_the_credential_of_a_task_goes_only_to_its_node(monkeypatch):
    monkeypatch.setenv("BLANKET_SUBMITTER_URL", "http://127.0.0.1:1")
    monkeypatch.setenv("BLANKET_SUBMITTER_TOKEN", "of-task")

    def sent(url, token=None):
        found = resolve(url, token, None, None)
        return Connection(found.addresses[0], found).headers.get("Authorization")

    assert sent("127.0.0.1:1") == "Bearer of-task"
    assert sent("127.0.0.1:1", "given") == "Bearer given"
    assert sent("127.0.0.1:2") is None


def test_a_damaged_contexts_file_is_named_and_can_be_bypassed(settings):
    lab = '{"version": 1, "current": "lab", "contexts": {"lab": {"urls": "a"}}}'
    for text in ("{", "[]", '{"version": 2}', lab):
        write({"blanket/contexts.json": text})
        with pytest.raises(BlanketError, match="contexts.json"):
            settings()
    assert settings("a") == ("http://a", None)


def test_addresses():
    found = parse_addresses("a:1/, https://u:p,w@b/x ,ssh://ada@c:22/9,a:1")
    assert list(map(shown, found)) == ["http://a:1", "https://b/x", "ssh://ada@c:22/9"]
    for text in (",", "ftp://a", "a:x", "ssh://-v", "ssh://a;b", "http://a?b"):
        with pytest.raises(BlanketError):
            parse_addresses(text)
    chance = random.Random(1)
    for _ in range(2000):
        noise = "".join(chance.choices("a1:@,/?#[] %", k=3))
        try:
            said = list(map(shown, parse_addresses(f"http://u:{noise}secret@host")))
        except BlanketError as error:
            said = error
        assert "secret" not in str(said)


def test_no_proxy(monkeypatch):
    monkeypatch.setenv("http_proxy", "proxy:1")
    monkeypatch.setenv("no_proxy", ".lab, 10.0.0.0/8,b:2")
    assert not any(map(proxy_for, parse_addresses("a.lab,10.1.1.1,b:2,localhost,[::1],https://c")))
    assert all(map(proxy_for, parse_addresses("slab,11.1.1.1,b:3")))


def test_nodes_that_refuse_or_hang_are_passed_over(nodes):
    with socket.socket() as closed, socket.create_server(("127.0.0.1", 0)) as silent:
        closed.bind(("127.0.0.1", 0))
        bad = [f"127.0.0.1:{one.getsockname()[1]}" for one in (closed, silent)]
        assert Client([*bad, *Client().urls]).run("echo 1").wait().logs() == "1\n"
        with pytest.raises(BlanketError, match=bad[0]):
            Client(bad[0]).run("true")


def test_a_lost_response_never_makes_a_second_task(relay, nodes):
    relay.unanswered = b"POST /task/"
    write({"file": "sent"})
    task = Client([relay.url, nodes[1].url]).run("cat file", files="file", name="keyed")
    assert task.wait().logs() == "sent"
    with pytest.raises(BlanketError, match="may have arrived"):
        Client(relay.url).run("true", name="unkeyed")
    assert len(tasks(name="keyed")) == len(tasks(name="unkeyed")) == 1


def test_tls_with_the_context_of_a_login_and_through_a_proxy(tmp_path, monkeypatch, request):
    certify = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out ca -subj /CN=safe -addext"
    subprocess.run([*certify.split(), "subjectAltName=IP:127.0.0.1,DNS:safe"], check=True)
    node = Node(tmp_path / "safe", "--tls-cert", tmp_path / "ca", "--tls-key", tmp_path / "key")
    request.addfinalizer(node.stop)
    with pytest.raises(BlanketError, match="certificate"):
        Client(node.url).run("true")
    token = Client(node.url, ca="ca").request("POST", "/token/", {"scope": "submit", "name": "me"})
    monkeypatch.setenv("BLANKET_CONTEXTS_FILE", str(tmp_path / "contexts"))
    login = [BLANKET, "login", node.url, "--ca", "ca", "--name", "safe"]
    subprocess.run(login, input=token["token"], text=True, check=True)
    with Executor(client=Client(context="safe")) as pool:
        id = pool.submit(os.getenv, "BLANKET_TASK_ID").result()
    with Relay(node.url) as proxy:
        monkeypatch.setenv("https_proxy", proxy.url)
        assert Client("https://safe", ca="ca").task(id).fields["submittedBy"] == "me"


def test_the_connection_of_an_interrupted_stream_is_not_kept(nodes):
    cluster = Client(nodes[0].url)._cluster
    with cluster.stream("/events") as stream:
        stream.interrupt()
        list(stream.events())
    assert not cluster.nodes[0]._idle


def test_ssh(nodes, tmp_path, monkeypatch):
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "key"], check=True)
    # As root, sshd would need an account and a directory of its own.
    user = getpass.getuser() if os.getuid() else "nobody"
    as_user = "" if os.getuid() else "unshare --map-user=nobody --map-group=65534"
    libraries = next(TOOLS.glob("sshd/usr/lib/*-gnu"))
    sshd = f"env LD_LIBRARY_PATH={libraries} {TOOLS}/sshd/usr/sbin/sshd -i -f /dev/null"
    keys = f"-h {tmp_path}/key -o AuthorizedKeysFile={tmp_path}/key.pub -o StrictModes=no"
    Path("config").write_text(
        f"ProxyCommand {as_user} {sshd} {keys}\nIdentityFile {tmp_path}/key\nIdentityAgent none\n"
        "BatchMode yes\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error\n"
    )
    monkeypatch.setenv("BLANKET_SSH", f"ssh -F {tmp_path}/config")
    port = nodes[0].url.rpartition(":")[2]
    client = Client(f"ssh://{user}@rabbit/{port}")
    with Executor(client=client) as pool:
        assert pool.submit(bytes, 10**6).result() == bytes(10**6)
    client._cluster.close_idle()
    eventually(lambda: "ssh" not in [child.name() for child in psutil.Process().children()])
    with pytest.raises(BlanketError, match="Permission denied"):
        Client(f"ssh://absent@rabbit/{port}").request("GET", "/version")
