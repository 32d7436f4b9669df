import atexit
import concurrent.futures
import itertools
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future
from functools import partial
from types import ModuleType
from typing import Any, Literal, ParamSpec, TypeVar

from ._blobs import send_missing
from ._calls import Requirements, pickle_chunk, template, with_chunks, with_function
from ._client import Client
from ._dispatcher import Dispatcher, Job
from ._options import fields_of
from ._uploads import Files, LocalPath

P = ParamSpec("P")
T = TypeVar("T")


class Executor(concurrent.futures.Executor):
    """Runs each call, or each chunk of a `map`, as a task in a new Python process.

    max_workers:  the most tasks at once. By default the cluster's slots are the only limit.
    python:       the interpreter on the nodes. It must have the caller's minor version.
    requirements: a list of packages, or a requirements file, which uv installs on the nodes.
    modules:      the caller's own modules and packages, to send along.
    on_lost:      if a call's node is lost, "skip" raises NodeLost, "hold" waits for the node,
                  and "rerun" declares that the call is safe to run again.

    The other options are those of `Client.submit`, such as `memory`, `gpus` and `image`.
    """

    def __init__(
        self,
        max_workers: int | None = None,
        *,
        client: Client | None = None,
        python: LocalPath | None = None,
        requirements: Requirements | None = None,
        modules: Iterable[str | ModuleType] = (),
        files: Files = (),
        on_lost: Literal["skip", "hold", "rerun"] = "skip",
        **options: Any,
    ) -> None:
        if max_workers is not None and max_workers < 1:
            raise ValueError(f"max_workers must be at least 1, not {max_workers}")
        if refused := options.keys() & {"type", "key", "array", "gang", "initializer"}:
            raise TypeError(f"an executor does not take {min(refused)}=")
        if misplaced := options.keys() & {"url", "token", "context"}:
            raise TypeError(f"pass client=Client({min(misplaced)}=...) instead")
        fields = {"type": "bash_task", "timeout": 0, "onLost": on_lost} | fields_of(options)
        client = client or Client()
        self._shared = template(fields, python, requirements, modules, files)
        # Later edits of the files then do not matter, and a wrong address fails here.
        client._cluster.through(lambda node: send_missing(node, self._shared.blobs()))
        self._max_workers = max_workers
        self._lock = threading.Lock()
        self._is_shut_down = False
        self._pid = os.getpid()
        self._dispatcher = Dispatcher(client, max_workers)
        atexit.register(self._at_exit)

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = Future()
        try:
            job = Job(with_function(self._shared, partial(fn, *args, **kwargs)), {0: future})
        except Exception as error:
            future.set_exception(error)
            return future
        cancel = partial(self._dispatcher.cancel, job.family)
        future.add_done_callback(lambda done: cancel() if done.cancelled() else None)
        self._add(job)
        return future

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
    ) -> Iterator[T]:
        """Submits one array. It is cancelled if the iteration ends early, also by an exception."""
        if chunksize < 1:
            raise ValueError(f"chunksize must be at least 1, not {chunksize}")
        deadline = None if timeout is None else time.monotonic() + timeout
        rows = zip(*iterables, strict=False)
        chunks = [
            pickle_chunk(c) for c in iter(lambda: list(itertools.islice(rows, chunksize)), [])
        ]
        if not chunks:
            return iter(())
        call = with_function(self._shared, fn)
        futures: deque[Future[list[T]]] = deque(Future() for _ in chunks)
        job = Job(
            with_chunks(call, chunks, self._max_workers),
            dict(enumerate(futures, 1)),
            lambda index: with_chunks(call, [chunks[index - 1]], None),
        )
        self._add(job)

        def results() -> Iterator[T]:
            try:
                while futures:
                    left = None if deadline is None else deadline - time.monotonic()
                    yield from futures.popleft().result(left)
            finally:
                self._dispatcher.cancel(job.family)

        return results()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._refuse_more()
        if cancel_futures:
            self._dispatcher.cancel_all(even_running=False)
        if wait:
            try:
                self._join()
            except KeyboardInterrupt:
                self.terminate()
                raise

    def terminate(self) -> None:
        """Shuts down, cancels all calls including the running ones, and waits for them to stop."""
        self._refuse_more()
        self._dispatcher.cancel_all(even_running=True)
        self._join()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is not None and not issubclass(kind, Exception):
            self.terminate()
        else:
            self.shutdown()

    def _add(self, job: Job) -> None:
        with self._lock:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if os.getpid() != self._pid:
                raise RuntimeError("an executor does not work after a fork; create a new one")
            self._dispatcher.add(job)

    def _refuse_more(self) -> None:
        with self._lock:
            self._is_shut_down = True
            self._dispatcher.close()

    def _join(self) -> None:
        # A future's callback runs in the dispatcher's thread, and a forked process has none.
        if threading.current_thread() is not self._dispatcher.thread and os.getpid() == self._pid:
            self._dispatcher.finished.wait()
            atexit.unregister(self._at_exit)

    def _at_exit(self) -> None:
        self.__exit__(getattr(sys, "last_type", None))
