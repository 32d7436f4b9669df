"""Importing this module registers the joblib backend "blanket"."""

import math
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import Any

from joblib.parallel import (
    AutoBatchingMixin,
    FallbackToBackend,
    ParallelBackendBase,
    SequentialBackend,
    register_parallel_backend,
)

from ._client import Client
from ._executor import Executor
from ._http import patience

# joblib passes these to every backend. They concern itself, or processes on the caller's machine.
JOBLIB_OPTIONS = {
    "context",
    "max_nbytes",
    "mmap_mode",
    "prefer",
    "require",
    "temp_folder",
    "verbose",
}


class BlanketBackend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """Takes the options of `Executor`."""

    supports_retrieve_callback = True
    supports_inner_max_num_threads = True
    default_n_jobs = -1
    # In seconds. Each batch starts Python and imports its libraries.
    MIN_IDEAL_BATCH_DURATION = 10
    MAX_IDEAL_BATCH_DURATION = 60

    def __init__(
        self,
        nesting_level: int | None = None,
        client: Client | None = None,
        inner_max_num_threads: int | None = None,
        **options: Any,
    ) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        if refused := options.keys() & {"detach", "max_workers"}:
            raise TypeError(f"the joblib backend does not take {min(refused)}=; use an Executor")
        self._client = client or Client()
        self._options = options
        self._executor: Executor | None = None
        self._n_jobs = 1
        self.parallel: Any = None

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if n_jobs is not None and n_jobs > 0:
            return n_jobs
        with patience(math.inf):
            nodes = self._client.request("GET", "/node/")
        # A busy node is often suspect for a moment, and this count lasts for the whole run.
        live = [node for node in nodes if node["state"] in ("alive", "suspect")]
        slots: int = sum(node["slots"]["total"] for node in live)
        # With 1, joblib would run everything in the caller's process.
        return max(2, slots + 1 + (n_jobs or -1))

    def configure(self, n_jobs: int | None = 1, parallel: Any = None, **given: Any) -> int:
        own = {name: value for name, value in given.items() if name not in JOBLIB_OPTIONS}
        if n_jobs == 1:
            if own:
                raise ValueError(f"n_jobs=1 runs in this process, so {min(own)}= cannot apply")
            raise FallbackToBackend(SequentialBackend(nesting_level=self.nesting_level))
        if parallel is not self.parallel:
            # All `Parallel` objects of one `parallel_config` get this backend, so each takes a copy.
            shared = {"client": self._client, "inner_max_num_threads": self.inner_max_num_threads}
            backend = BlanketBackend(self.nesting_level, **(shared | self._options | own))
            backend.parallel = parallel
            raise FallbackToBackend(backend)
        self._n_jobs = self.effective_n_jobs(n_jobs)
        self._executor = self._executor or self._new_executor()
        return self._n_jobs

    def start_call(self) -> None:
        """All batches of one call get the same version of the files and data sets."""
        assert self._executor is not None
        with patience(math.inf):
            self._executor._template.refresh()
            self._executor._template.pin_data()

    def submit(
        self, func: Callable[[], Any], callback: Callable[[Future[Any]], object] | None = None
    ) -> Future[Any]:
        assert self._executor is not None
        # The batch hides its items from the search for large objects. They are still pickled once.
        call = partial(lambda _, batch: batch(), getattr(func, "items", ()), func)
        future = self._executor._submit(call)
        if callback is not None:
            future.add_done_callback(callback)
        return future

    def retrieve_result_callback(self, out: Future[Any]) -> Any:
        return out.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        if self._executor is not None:
            self._executor.terminate()
        self._executor = self._new_executor() if ensure_ready else None

    def terminate(self) -> None:
        self.abort_everything(ensure_ready=False)
        self.reset_batch_stats()

    def _new_executor(self) -> Executor:
        # Otherwise each task's BLAS would start a thread for every core of its node.
        threads = self.inner_max_num_threads or math.ceil(float(self._options.get("cpus") or 1))
        env = {**dict.fromkeys(self.MAX_NUM_THREADS_VARS, threads), **self._options.get("env", {})}
        options = {"name": "joblib", **self._options, "env": env}
        # The executor keeps this patience for its submissions.
        with patience(math.inf):
            return Executor(self._n_jobs, client=self._client, **options)


register_parallel_backend("blanket", BlanketBackend)
