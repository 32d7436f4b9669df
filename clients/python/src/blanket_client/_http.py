"""Sends requests to the first node that answers, and stays with it until it fails."""

import json
import math
import re
import socket
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from http.client import HTTPException, HTTPResponse
from typing import Any
from urllib.parse import urlencode

from ._connection import Node, SshConnection
from ._errors import BlanketError, Json, log, refusal
from ._settings import Settings

TIMEOUT_SECONDS = 30.0
# An idle stream sends something every 15 seconds.
STREAM_TIMEOUT_SECONDS = 45.0
# How long requests are repeated once a cluster that has answered before is unreachable.
PATIENCE_SECONDS = 30.0
# After this long without an answer, the node in use is checked before it gets a request.
TRUSTED_SECONDS = 5.0
# The next node may hear of a task a moment later than the one that was lost.
CATCH_UP_SECONDS = 5.0
PAUSE_SECONDS = 0.25
# After this long without a node, the client says so, and tries less often.
OUTAGE_SECONDS = 5.0
OUTAGE_PAUSE_SECONDS = 2.0
CHUNK_BYTES = 1 << 20
NODE_FAILURES = (
    "NODE_UNREACHABLE",
    "NODE_STOPPING",
    "STORE_UNAVAILABLE",
    "NODE_SYNCING",
    "TASK_UNDECIDED",
)

_patience: ContextVar[float] = ContextVar("patience")


@contextmanager
def patience(seconds: float) -> Iterator[None]:
    """Replaces the client's patience for the requests of this block."""
    token = _patience.set(seconds)
    try:
        yield
    finally:
        _patience.reset(token)


def is_outage(error: object) -> bool:
    passing = (*NODE_FAILURES, "REQUESTS_TOO_MANY", "STREAMS_TOO_MANY")
    return isinstance(error, BlanketError) and error.code in passing


class Response:
    """Reports a broken connection as NODE_UNREACHABLE, so that it differs from a local OSError."""

    def __init__(self, node: Node, raw: HTTPResponse, sock: socket.socket) -> None:
        self.headers = raw.headers
        self._node, self._raw, self._sock = node, raw, sock

    def read(self, size: int | None = None) -> bytes:
        try:
            return self._raw.read(size)
        except (OSError, HTTPException) as error:
            raise unreachable(self._node, error) from None

    def readline(self) -> bytes:
        try:
            return self._raw.readline(CHUNK_BYTES)
        except (OSError, HTTPException) as error:
            raise unreachable(self._node, error) from None

    def json(self) -> Any:
        try:
            return json.loads(self.read())
        except ValueError:
            raise unreachable(self._node, "its response is not JSON") from None

    def events(self) -> Iterator[dict[str, str]]:
        """Server-sent events that have one line of data."""
        rest = b""
        try:
            while chunk := self._raw.read1(CHUNK_BYTES):
                *blocks, rest = (rest + chunk).split(b"\n\n")
                for block in blocks:
                    event = dict(re.findall(r"(?m)^(\w+): ?(.*)", block.decode()))
                    if "data" in event:
                        yield event
        except (OSError, HTTPException) as error:
            raise unreachable(self._node, error) from None

    def interrupt(self) -> None:
        """Ends a read in another thread."""
        with suppress(OSError):
            socket.socket.shutdown(self._sock, socket.SHUT_RDWR)


def unreachable(node: Node, why: object, **details: Any) -> BlanketError:
    return BlanketError(f"cannot reach {node.url}: {why}", "NODE_UNREACHABLE", details)


@contextmanager
def request(
    node: Node,
    method: str,
    path: str,
    body: bytes | Iterable[bytes] | None = None,
    headers: dict[str, str] | None = None,
    timeout: float = TIMEOUT_SECONDS,
) -> Iterator[Response]:
    try:
        connection = node.take(min(timeout, TIMEOUT_SECONDS))
    except (OSError, HTTPException) as error:
        raise unreachable(node, error, isUnsent=True) from None
    sock, raw, is_reusable = connection.sock, None, False
    try:
        try:
            sock.settimeout(timeout)
            # A node that refuses a body may close the connection, but has said why.
            with suppress(ConnectionError):
                connection.request(method, node.prefix + path, body, node.headers | (headers or {}))
            raw = connection.getresponse()
        except (OSError, HTTPException) as error:
            said = isinstance(connection, SshConnection) and connection.complaint()
            raise unreachable(node, said or error) from None
        response = Response(node, raw, sock)
        if raw.status >= 300:
            try:
                raise refusal(json.loads(response.read()))
            except ValueError, KeyError, TypeError:
                raise unreachable(node, f"the response is {raw.status} {raw.reason}") from None
        node.has_answered = True
        yield response
        # Another thread may interrupt the event stream, even after its end.
        is_reusable = raw.isclosed() and not path.startswith("/events")
    finally:
        if raw is not None:
            raw.close()
        if is_reusable:
            node.keep(connection)
        else:
            connection.close()


def ask(
    node: Node, method: str, path: str, body: Any = None, timeout: float = TIMEOUT_SECONDS
) -> Any:
    content = None if body is None else json.dumps(body).encode()
    headers = {"Content-Type": "application/json"} if content else {}
    with request(node, method, path, content, headers, timeout) as response:
        return response.json()


def with_query(path: str, query: Json) -> str:
    def text(value: Any) -> str:
        if isinstance(value, list | tuple):
            return ",".join(value)
        return json.dumps(value) if isinstance(value, bool) else str(value)

    # A pattern may contain commas, so each is a parameter of its own.
    pairs = {
        name: value if name == "exclude" else text(value)
        for name, value in query.items()
        if value is not None
    }
    return f"{path}?{urlencode(pairs, doseq=True, safe=',:')}" if pairs else path


class Cluster:
    def __init__(self, settings: Settings, patience: float = PATIENCE_SECONDS) -> None:
        self.nodes = [Node(address, settings) for address in settings.addresses]
        self._current = self.nodes[0]
        self._heard_at = self._moved_at = -math.inf
        self._patience = patience
        self._failing_since = math.inf
        self._has_warned = False
        for node in self.nodes:
            weakref.finalize(self, node.close_idle)

    @property
    def patience(self) -> float:
        return _patience.get(self._patience)

    def through[T](self, use: Callable[[Node], T], is_repeatable: bool = True) -> T:
        """Calls `use` again if its node fails, unless it may have arrived and is unsafe to repeat."""
        deadline, position = math.inf, None
        while True:
            try:
                node = self._choose()
                result = use(node)
                self._heard_at = time.monotonic()
                self._failing_since, self._has_warned = math.inf, False
                return result
            except BlanketError as error:
                now = time.monotonic()
                # An upload that has made progress starts a new period of patience.
                if error.details.get("position", position) != position:
                    deadline, position = math.inf, error.details["position"]
                deadline = min(deadline, now + self.patience)
                is_late = error.code == "TASK_UNKNOWN" and now - self._moved_at < CATCH_UP_SECONDS
                if error.code in NODE_FAILURES:
                    self._move_on()
                    if not (is_repeatable or error.details.get("isUnsent")):
                        message = f"{error}; the request may have arrived, so it was not repeated."
                        raise BlanketError(message, error.code, error.details) from None
                    self._note_outage(error)
                    if now > deadline or not any(node.has_answered for node in self.nodes):
                        raise
                elif error.code == "REQUESTS_TOO_MANY":
                    if now > deadline and error.details.get("reason") != "OVERLOADED":
                        raise
                elif not is_late:
                    raise
            time.sleep(OUTAGE_PAUSE_SECONDS if self._has_warned else PAUSE_SECONDS)

    def _note_outage(self, error: BlanketError) -> None:
        if self._has_warned or not any(node.has_answered for node in self.nodes):
            return
        self._failing_since = min(self._failing_since, time.monotonic())
        if time.monotonic() - self._failing_since >= OUTAGE_SECONDS:
            self._has_warned = True
            log.warning("no connection to the cluster; still trying, and tasks go on (%s)", error)

    def read(self, path: str) -> bytes:
        def use(node: Node) -> bytes:
            with request(node, "GET", path) as response:
                return response.read()

        return self.through(use)

    @contextmanager
    def stream(self, path: str, last_id: str = "") -> Iterator[Response]:
        """Opens server-sent events. If they break off, the block ends without an error."""
        headers = {"Last-Event-ID": last_id} if last_id else {}
        with ExitStack() as stack:
            response = self.through(
                lambda node: stack.enter_context(
                    request(node, "GET", path, None, headers, STREAM_TIMEOUT_SECONDS)
                )
            )
            try:
                yield response
            except BlanketError as error:
                if error.code not in NODE_FAILURES:
                    raise
                response.interrupt()
                self._note_outage(error)
                self._heard_at = -math.inf

    def close_idle(self) -> None:
        for node in self.nodes:
            node.close_idle()

    def _move_on(self) -> None:
        self._current = self.nodes[(self.nodes.index(self._current) + 1) % len(self.nodes)]
        self._heard_at, self._moved_at = -math.inf, time.monotonic()

    def _choose(self) -> Node:
        """Asks with a request that changes nothing, because a node that hangs accepts connections."""
        if len(self.nodes) == 1 or time.monotonic() - self._heard_at < TRUSTED_SECONDS:
            return self._current
        first = self.nodes.index(self._current)
        problems = {}
        for is_hasty in (True, False):
            for node in self.nodes[first:] + self.nodes[:first]:
                timeout = (5 if node.is_ssh else 1) if is_hasty else TIMEOUT_SECONDS
                try:
                    ask(node, "GET", "/version", timeout=timeout)
                except BlanketError as error:
                    if error.code in NODE_FAILURES:
                        problems[node] = str(error)
                        # On a silent network, each node takes the whole timeout.
                        if not is_hasty:
                            self._note_outage(error)
                        continue
                self._heard_at = time.monotonic()
                if node is not self._current:
                    self._current, self._moved_at = node, self._heard_at
                return node
        raise BlanketError("; ".join(problems.values()), "NODE_UNREACHABLE", {"isUnsent": True})
