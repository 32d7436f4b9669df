"""Runs CPython's tests of executors and joblib's tests of backends, from their own packages.

Those in SLOW run only with BLANKET_SUITES=all.
"""

import importlib
import inspect
import os
import re
import sys
import time
import unittest
import uuid
import warnings
from pathlib import Path

import cloudpickle
import joblib
import pytest

import blanket_client.joblib
from blanket_client import Executor
from support import TOOLS, eventually

with warnings.catch_warnings(action="ignore", category=pytest.PytestUnknownMarkWarning):
    from joblib.test import test_parallel as joblib_suite

SLOW = {
    # These start many tasks, or large ones.
    "test_backend_batch_statistics_reset",
    "test_backend_nesting_level",
    "test_batching_auto_subprocesses",
    "test_deadlock_with_generator",
    "test_error_capture",
    "test_hang_issue12364",
    "test_map_buffersize",
    "test_map_buffersize_on_multiple_iterables",
    "test_multiple_generator_call_separated",
    "test_nested_backend_context_manager",
    "test_parallel_as_context_manager",
    "test_parallel_pretty_print",
    # These fail if a busy machine delays a task by a few seconds.
    "test_map_timeout",
    "test_multiple_generator_call_separated_gc",
    "test_parallel_with_interactively_defined_functions",
    "test_parallel_with_unpicklable_functions_in_args",
}
SKIPPED = () if os.environ.get("BLANKET_SUITES") == "all" else SLOW

pytestmark = pytest.mark.filterwarnings("ignore:.*adjusting the input task iterator")


def skip_if_slow(name):
    if name in SKIPPED:
        pytest.skip("set BLANKET_SUITES=all")


# Many builds of Python leave their tests out, so these come from Debian.
CPYTHON_TESTS = TOOLS / "cpython"
# Three tests run a script that imports the executor from concurrent.futures.
CPYTHON_PRELUDE = f"""
import blanket_client, cloudpickle, concurrent.futures, functools, test
test.__path__.insert(0, {str(CPYTHON_TESTS)!r})
import test.test_concurrent_futures
cloudpickle.register_pickle_by_value(test.test_concurrent_futures)
concurrent.futures.Executor = functools.partial(blanket_client.Executor, follow=True)
"""


class FileEvent:
    """The suite's calls wait for events. A file carries one to the nodes, on this machine."""

    def __init__(self):
        self._path = Path(f"event-{uuid.uuid4()}").absolute()

    def set(self):
        self._path.touch()

    def wait(self):
        while not self._path.exists():
            time.sleep(0.05)


if not (CPYTHON_TESTS / "test_concurrent_futures").exists():

    def test_cpython():
        report = pytest.fail if os.environ.get("CI") == "true" else pytest.skip
        report("CPython's tests need `sh scripts/test-tools.sh cpython`")
else:
    importlib.import_module("test").__path__.insert(0, str(CPYTHON_TESTS))
    from test import test_concurrent_futures as cpython
    from test.test_concurrent_futures import executor, test_as_completed, test_shutdown, test_wait

    class TestCPython(
        executor.ExecutorTest,
        test_wait.WaitTests,
        test_as_completed.AsCompletedTests,
        test_shutdown.ExecutorShutdownTest,
        unittest.TestCase,
    ):
        executor_type = Executor
        worker_count = 5
        create_event = FileEvent

        @pytest.fixture(autouse=True)
        def with_executor(self, client, monkeypatch):
            skip_if_slow(self._testMethodName)
            run = test_shutdown.assert_python_ok

            def run_script(flag, script):
                code, out, err = run(flag, CPYTHON_PRELUDE + script)
                # `follow` begins each line with the task's id.
                return code, re.sub(rb"^\[\w{8}\] ", b"", out), err

            monkeypatch.setattr(test_shutdown, "assert_python_ok", run_script)
            # The nodes have neither the suite nor this file.
            modules = [cpython, sys.modules[__name__]]
            for module in modules:
                cloudpickle.register_pickle_by_value(module)
            self.executor = Executor(self.worker_count)
            yield
            self.executor.terminate()
            for module in modules:
                cloudpickle.unregister_pickle_by_value(module)

        def test_cancel_futures(self):
            """CPython assumes that a call starts within the milliseconds that 50 submits take."""

            def submit_first(*args):
                del self.executor.submit
                future = self.executor.submit(*args)
                eventually(lambda: future.running() or future.done())
                return future

            self.executor.submit = submit_first
            super().test_cancel_futures()


JOBLIB_INAPPLICABLE = {
    "test_auto_memmap_on_arrays_from_generator": "arrays are uploaded, not mapped into memory",
    "test_memmapping_leaks": "arrays are uploaded, not mapped into memory",
    "test_initializer_context": "initializer= is refused, because there are no lasting workers",
    "test_initializer_parallel": "initializer= is refused, because there are no lasting workers",
    "test_dispatch_multiprocessing": "it shares a multiprocessing.Manager with child processes",
    "test_parallel_thread_limit": "it expects a share of the caller's cores",
    "test_background_thread_parallelism": "it never uses the backend that it is given",
    "test_nested_parallel_warnings": "it tests the warnings of joblib's own backends",
}
JOBLIB_BACKENDS = dict.fromkeys(["backend", "parent_backend", "outer_backend"], "blanket")
JOBLIB_CHOICES = JOBLIB_BACKENDS | {
    "child_backend": "threading",
    "inner_backend": "threading",
    "error": False,
}
JOBLIB_TESTS = [
    name
    for name, function in inspect.getmembers(joblib_suite, inspect.isfunction)
    if name.startswith("test_")
    and name not in JOBLIB_INAPPLICABLE
    and JOBLIB_BACKENDS.keys() & inspect.signature(function).parameters
]
JOBLIB_NEEDS_LIBRARIES = {
    "test_backend_nesting_level",
    "test_nested_backend_context_manager",
    "test_deadlock_with_generator",
    "test_no_blas_crash_or_freeze_with_subprocesses",
}
JOBLIB_PRELUDE = """
import blanket_client.joblib, functools, joblib
backend = functools.partial(blanket_client.joblib.BlanketBackend, env=dict(PYTHONPATH=%r))
joblib.register_parallel_backend("blanket", backend)
"""


@pytest.fixture
def joblib_backend(name, monkeypatch, tmp_path):
    skip_if_slow(name)
    # A task starts several times faster if it imports neither NumPy nor the suite.
    Path("joblib").symlink_to(joblib.__path__[0])
    options = {"env": {"PYTHONPATH": str(tmp_path)}}
    if name in JOBLIB_NEEDS_LIBRARIES:
        options = {"python": sys.executable}

    class BlanketBackend(blanket_client.joblib.BlanketBackend):
        def __init__(self, **given):
            super().__init__(**options, **given)

    monkeypatch.setitem(joblib.parallel.BACKENDS, "blanket", BlanketBackend)
    # The suite knows only the private attributes of joblib's own backends.
    monkeypatch.setattr(joblib_suite, "get_workers", lambda backend: backend._executor)
    for kind in ("MAIN", "NO_MAIN"):
        script = f"UNPICKLABLE_CALLABLE_SCRIPT_TEMPLATE_{kind}"
        text = JOBLIB_PRELUDE % str(tmp_path) + getattr(joblib_suite, script)
        monkeypatch.setattr(joblib_suite, script, text)
    cloudpickle.register_pickle_by_value(joblib_suite)
    yield
    cloudpickle.unregister_pickle_by_value(joblib_suite)


@pytest.mark.usefixtures("joblib_backend")
@pytest.mark.parametrize("name", JOBLIB_TESTS)
def test_joblib(name, monkeypatch, tmpdir):
    """Runs a test with the last of its parameter sets."""
    function = getattr(joblib_suite, name)
    values = {"monkeypatch": monkeypatch, "tmpdir": tmpdir}
    for mark in function.pytestmark:
        if mark.name == "parametrize":
            names = mark.args[0].replace(" ", "").split(",")
            last = list(mark.args[1])[-1]
            values.update(zip(names, last if len(names) > 1 else [last], strict=True))
    values |= JOBLIB_CHOICES
    function(**{key: values[key] for key in inspect.signature(function).parameters})
