import atexit
import concurrent.futures
import itertools
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import CancelledError, Future
from dataclasses import dataclass
from functools import partial
from types import ModuleType
from typing import Any, Unpack

from ._calls import with_chunks, with_function
from ._client import Client, Submission
from ._dispatcher import Dispatcher, Job, TaskFuture
from ._options import CallOptions, OnLost, fields_of
from ._pickles import Series
from ._template import Requirements, Template
from ._uploads import Files, LocalPath

# Iterating over these runs no code that could change an earlier item.
INERT = (list, tuple, range, itertools.repeat, itertools.product)


class Executor(concurrent.futures.Executor):
    """Runs each call, or each chunk of a `map`, as a task in a new Python process.

    max_workers:  the most tasks at once. By default the cluster's slots are the only limit.
    python:       the interpreter on the nodes. It must have the caller's minor version.
    requirements: a list of packages, or a requirements file, which uv installs on the nodes.
    modules:      the caller's own modules and packages, to send along.
    on_lost:      if a call's node is lost, "skip" raises NodeLost, "hold" waits for the node,
                  and "rerun" declares that the call is safe to run again.
    detach:       the calls go on when this program ends or is interrupted. A later program
                  gets their values from `Client().task(name)`.
    follow:       prints the calls' output as it comes.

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
        gitignore: bool | None = None,
        on_lost: OnLost = "skip",
        detach: bool = False,
        follow: bool = False,
        **options: Unpack[CallOptions],
    ) -> None:
        if max_workers is not None and max_workers < 1:
            raise ValueError(f"max_workers must be greater than 0, not {max_workers}")
        if refused := options.keys() & {"type", "key", "array", "gang", "initializer", "initargs"}:
            raise TypeError(f"an executor does not take {max(refused)}=")
        if misplaced := options.keys() & {"url", "token", "context", "patience"}:
            raise TypeError(f"pass client=Client({min(misplaced)}=...) instead")
        fields = {"type": "bash_task", "onLost": on_lost} | fields_of(options)
        client = client or Client()
        self._template = Template(client, fields, python, requirements, modules, files, gitignore)
        self._patience = client._cluster.patience
        self._is_detached = detach
        self._max_workers = max_workers
        self._lock = threading.Lock()
        self._is_shut_down = False
        self._pid = os.getpid()
        self._dispatcher = Dispatcher(client, max_workers, follow)
        atexit.register(self._at_exit)

    def submit[**P, T](
        self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs
    ) -> TaskFuture[T]:
        self._check_open()
        self._template.refresh()
        return self._submit(partial(fn, *args, **kwargs))

    def _submission(self, function: Callable[..., Any]) -> Submission:
        submission = with_function(self._template.submission(), function)
        # The cluster keeps such a call, because this program may never take its result.
        return submission.adding(PICKLED_DETACHED="1") if self._is_detached else submission

    def _submit[T](self, call: Callable[[], T]) -> TaskFuture[T]:
        future: TaskFuture[T] = TaskFuture()
        try:
            submission = self._submission(call)
        except Exception as error:
            if self._is_detached:
                raise
            future._accepted.set_exception(error)
            future.set_exception(error)
            return future
        job = Job(submission, {0: future}, accepted=future._accepted)
        cancel = partial(self._dispatcher.cancel, job.family)
        future.add_done_callback(lambda done: cancel() if done.cancelled() else None)
        self._add(job)
        return future

    def map[T](
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        buffersize: int | None = None,
        return_exceptions: bool = False,
    ) -> Iterator[T]:
        """Submits one array. With `return_exceptions`, a failed call yields its exception.

        Otherwise a failure cancels the calls that have not started. Leaving the iteration in any
        other way cancels all. A detached executor cancels none.

        With `buffersize`, each chunk is an array of its own, and only that many are submitted ahead
        of the iteration. The input may then be endless.
        """
        if chunksize < 1:
            raise ValueError(f"chunksize must be at least 1, not {chunksize}")
        if buffersize is not None and not isinstance(buffersize, int):
            raise TypeError(f"buffersize must be an integer or None, not {buffersize!r}")
        if buffersize is not None and buffersize < 1:
            raise ValueError(f"buffersize must be None or > 0, not {buffersize}")
        self._check_open()
        deadline = None if timeout is None else time.monotonic() + timeout
        rows = zip(*iterables, strict=False)
        is_frozen = all(type(one) in INERT for one in iterables)
        chunks = iter(lambda: list(itertools.islice(rows, chunksize)), [])
        batches = [chunks] if buffersize is None else ([chunk] for chunk in chunks)
        arrays = (
            self._submit_array(fn, batch, Series(is_frozen=is_frozen), chunksize, return_exceptions)
            for batch in batches
        )
        unsent = filter(None, arrays)
        pending = deque(itertools.islice(unsent, buffersize))

        def results() -> Iterator[Any]:
            try:
                while pending:
                    yield from pending[0].values(deadline, return_exceptions)
                    self._abandon([pending.popleft()])
                    pending.extend(itertools.islice(unsent, 1))
            finally:
                self._abandon(pending)

        return results()

    def _abandon(self, arrays: Sequence[_Array]) -> None:
        if not self._is_detached:
            has_failed = any(array.has_failed for array in arrays)
            for array in arrays:
                self._dispatcher.cancel(array.job.family, even_running=not has_failed)

    def _submit_array(
        self,
        fn: Callable[..., Any],
        batch: Iterable[list[tuple[Any, ...]]],
        series: Series,
        chunksize: int,
        return_exceptions: bool,
    ) -> _Array | None:
        chunks, sizes = [], []
        for chunk in batch:
            chunks.append(series.pickle(chunk))
            sizes.append(len(chunk))
        if not chunks:
            return None
        self._template.refresh()
        call = self._submission(fn)

        def array(start: int, end: int) -> Submission:
            mode = " return_exceptions" if return_exceptions else ""
            shaped = call.adding(PICKLED_MAP=f"{sum(sizes[start:end])} {chunksize}{mode}")
            return with_chunks(shaped, chunks[start:end], self._max_workers)

        futures: deque[Future[list[Any]]] = deque(Future() for _ in chunks)
        job = Job(array(0, len(chunks)), dict(enumerate(futures, 1)), lambda at: array(at - 1, at))
        self._add(job)
        return _Array(job, futures, sizes)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._refuse_more()
        if cancel_futures:
            self._dispatcher.cancel_all(even_running=False)
        if wait:
            try:
                self._join()
            except KeyboardInterrupt:
                self._interrupt()
                raise

    def terminate(self) -> None:
        """Shuts down, cancels all calls including the running ones, and waits for them to stop."""
        self._refuse_more()
        self._dispatcher.cancel_all(even_running=True)
        self._join()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is not None and not issubclass(kind, Exception):
            self._interrupt()
        else:
            self.shutdown()

    def _interrupt(self) -> None:
        if self._is_detached:
            self._refuse_more()
        else:
            self.terminate()

    def _check_open(self) -> None:
        if self._is_shut_down:
            raise RuntimeError("cannot schedule new futures after shutdown")
        if os.getpid() != self._pid:
            raise RuntimeError("an executor does not work after a fork; create a new one")

    def _add(self, job: Job) -> None:
        job.sent, job.patience = self._template.sent, self._patience
        with self._lock:
            self._check_open()
            self._dispatcher.add(job)
        # The program may end at any moment, without looking at the futures.
        if self._is_detached and self._can_wait():
            job.accepted.result()

    def _refuse_more(self) -> None:
        with self._lock:
            self._is_shut_down = True
            self._dispatcher.close()

    def _can_wait(self) -> bool:
        # A future's callback runs in the dispatcher's thread, and a forked process has none.
        return (
            threading.current_thread() is not self._dispatcher.thread and os.getpid() == self._pid
        )

    def _join(self) -> None:
        if self._can_wait():
            self._dispatcher.finished.wait()
            atexit.unregister(self._at_exit)

    def _at_exit(self) -> None:
        if self._is_detached:
            if self._can_wait():
                self._dispatcher.flush()
            return
        try:
            self.__exit__(getattr(sys, "last_type", None))
        except KeyboardInterrupt:
            # The program's other executors must not wait either.
            sys.last_type = KeyboardInterrupt
            raise


@dataclass
class _Array:
    """A submitted part of a `map`, with a future and a number of calls for each chunk."""

    job: Job
    futures: deque[Future[list[Any]]]
    sizes: list[int]
    has_failed: bool = False

    def values(self, deadline: float | None, return_exceptions: bool) -> Iterator[Any]:
        for size in self.sizes:
            left = None if deadline is None else deadline - time.monotonic()
            error = _exception_of(self.futures[0], left)
            if error is None:
                # Keeps no reference to a value that it has yielded.
                values = self.futures.popleft().result()
                values.reverse()
                while values:
                    yield values.pop()
            elif return_exceptions and self.job.id and not self.futures.popleft().cancelled():
                yield from [error] * size
            else:
                self.has_failed = True
                raise error


def _exception_of(future: Future[Any], timeout: float | None) -> BaseException | None:
    try:
        return future.exception(timeout)
    except CancelledError as error:
        return error
