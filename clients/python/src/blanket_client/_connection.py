"""Connections to one node: plain, over TLS or through ssh."""

import base64
import os
import selectors
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import weakref
from collections import deque
from contextlib import suppress
from http.client import HTTPConnection, HTTPSConnection
from typing import IO
from urllib.parse import SplitResult, unquote, unquote_to_bytes

from ._errors import BlanketError
from ._settings import DEFAULT_PORT, Settings, proxy_for, shown, submitter_token

# A router may forget an idle connection without closing it.
IDLE_SECONDS_MAX = 30
COPY_BYTES = 1 << 16


class Node:
    def __init__(self, address: SplitResult, settings: Settings) -> None:
        self.url = shown(address)
        self.is_ssh = address.scheme == "ssh"
        self.prefix = "" if self.is_ssh else address.path
        self.has_answered = False
        self.headers = {}
        of_task = None if settings.token else submitter_token(address)
        if token := settings.token or of_task:
            self.headers["Authorization"] = f"Bearer {token}"
        elif address.username is not None and not self.is_ssh:
            self.headers["Authorization"] = _basic(address)
        if task := os.getenv("BLANKET_TASK_ID"):
            self.headers["Blanket-Task"] = task
        self._address = address
        self._tls = _tls_context(settings) if address.scheme == "https" else None
        self._proxy = proxy = None if of_task else proxy_for(address)
        self._for_proxy = {"Proxy-Authorization": _basic(proxy)} if proxy and proxy.username else {}
        if proxy and not self._tls:
            self.prefix = self.url
            self.headers |= self._for_proxy
        self._idle: deque[tuple[HTTPConnection, float, int]] = deque()

    def take(self, timeout: float) -> HTTPConnection:
        with suppress(IndexError):
            while True:
                connection, since, pid = self._idle.pop()
                is_fresh = time.monotonic() - since < IDLE_SECONDS_MAX and pid == os.getpid()
                if is_fresh and not _is_readable(connection.sock):
                    return connection
                connection.close()
        host = _host(self._proxy or self._address)
        if self.is_ssh:
            connection = SshConnection(self._address)
        elif self._tls:
            connection = HTTPSConnection(host, timeout=timeout, context=self._tls)
            if self._proxy:
                connection.set_tunnel(_host(self._address), headers=self._for_proxy)
        else:
            connection = HTTPConnection(host, timeout=timeout)
        connection.connect()
        return connection

    def keep(self, connection: HTTPConnection) -> None:
        if connection.sock is not None:
            self._idle.append((connection, time.monotonic(), os.getpid()))

    def close_idle(self) -> None:
        with suppress(IndexError):
            while True:
                self._idle.pop()[0].close()


class SshConnection(HTTPConnection):
    """Runs `ssh -W` on one end of a socket pair, so that no port opens on this machine."""

    def __init__(self, address: SplitResult) -> None:
        super().__init__("127.0.0.1", int(address.path[1:] or DEFAULT_PORT))
        self._words = [
            *("-o", "ConnectTimeout=20", "-o", "ServerAliveInterval=15"),
            *("-W", f"{self.host}:{self.port}"),
            *(("-l", unquote(address.username)) if address.username else ()),
            *(("-p", str(address.port)) if address.port else ()),
            # `hostname` is in lower case, which may not match an alias.
            *("--", _host(address).lstrip("[")[: len(address.hostname or "")]),
        ]

    def connect(self) -> None:
        self.sock, theirs = socket.socketpair()
        stderr = self._stderr = tempfile.TemporaryFile()
        child = _start_ssh(os.getenv("BLANKET_SSH") or "ssh", self._words, theirs, stderr)

        def stop() -> None:
            child.terminate()
            child.wait()
            stderr.close()

        # Not in `close`, which http.client may call before the response has been read. At exit,
        # an executor may still need ssh, which then ends with its input.
        weakref.finalize(self, stop).atexit = False

    def complaint(self) -> str:
        self._stderr.seek(0)
        return "; ".join(self._stderr.read().decode(errors="replace").strip().splitlines()[-2:])


def _start_ssh(
    command: str, words: list[str], sock: socket.socket, stderr: IO[bytes]
) -> subprocess.Popen[bytes]:
    """Takes over `sock`. ssh survives Ctrl-C, because tasks may still have to be cancelled."""
    if sys.platform != "win32":
        with sock:
            words = ["/bin/sh", "-c", f"trap '' INT; exec {command} \"$@\"", "sh", *words]
            return subprocess.Popen(words, stdin=sock.fileno(), stdout=sock.fileno(), stderr=stderr)
    # Windows cannot give a socket to a program, so threads copy between it and two pipes.
    line, flags = f"{command} {subprocess.list2cmdline(words)}", subprocess.CREATE_NEW_PROCESS_GROUP
    pipe = subprocess.PIPE
    try:
        child = subprocess.Popen(line, stdin=pipe, stdout=pipe, stderr=stderr, creationflags=flags)
    except OSError as error:
        sock.close()
        raise OSError(f"cannot start {command}: {error}") from None

    def send() -> None:
        with suppress(OSError), sock, child.stdin:
            while chunk := sock.recv(COPY_BYTES):
                child.stdin.write(chunk)
                child.stdin.flush()

    def receive() -> None:
        with suppress(OSError), child.stdout:
            while chunk := child.stdout.read1(COPY_BYTES):
                sock.sendall(chunk)
            sock.shutdown(socket.SHUT_WR)

    for copy in (send, receive):
        threading.Thread(target=copy, daemon=True).start()
    return child


def _host(address: SplitResult) -> str:
    return address.netloc.rpartition("@")[2]


def _basic(address: SplitResult) -> str:
    pair = unquote_to_bytes(f"{address.username}:{address.password or ''}")
    return f"Basic {base64.b64encode(pair).decode()}"


def _tls_context(settings: Settings) -> ssl.SSLContext:
    try:
        return ssl.create_default_context(cafile=settings.ca_file, cadata=settings.ca_text)
    except OSError as error:
        message = f"cannot read the CA certificates in {settings.ca_file or 'the context'}: {error}"
        raise BlanketError(message, "COMMAND_INVALID") from error


def _is_readable(sock: socket.socket) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(sock, selectors.EVENT_READ)
        return bool(selector.select(0))
