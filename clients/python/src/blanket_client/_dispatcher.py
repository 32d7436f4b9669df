"""Submits an executor's jobs and settles their futures.

One thread owns all state and makes all requests, so Ctrl-C never interrupts a submission, and the
end of a task is never handled before its submission. A second thread reads the event stream.
"""

import json
import math
import queue
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import CancelledError, Future
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ._calls import fetch_result, value_of
from ._client import Client, Submission
from ._errors import BlanketError, Json, NodeLost, log
from ._http import PATIENCE_SECONDS, PAUSE_SECONDS, Response
from ._task import Task

EVENTS = "/events?types=task:created,task:changed,task:ended,task:removed"
# A list of submissions may have 512 KiB, and one submission 48 KiB.
LIST_BYTES = 200_000
CANCELS_PER_REQUEST = 1000
RECHECK_SECONDS = 0.5
IDLE_SECONDS = 2.0
# How long the node that has a result may be unreachable, for each `on_lost`.
AWAY_SECONDS_MAX = {"rerun": 2.0, "skip": PATIENCE_SECONDS, "hold": math.inf}


@dataclass(eq=False)
class Job:
    """One task or array. `futures` has the unsettled ones, by member index or under 0."""

    submission: Submission
    futures: dict[int, Future[Any]]
    # For an array: the submission that computes only the member with this index.
    only: Callable[[int], Submission] | None = None
    # Shared with the jobs that compute its lost results again.
    family: object = field(default_factory=object)
    id: str = ""


class Dispatcher:
    def __init__(self, client: Client, max_workers: int | None) -> None:
        self._client = client
        self._max_workers = max_workers
        self._inbox: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
        self._unsent: deque[Job] = deque()
        self._sent: dict[str, Job] = {}
        # Tasks whose end is known or suspected, with the time at which to look at each.
        self._due: dict[str, tuple[Job, float]] = {}
        self._missing_since: dict[str, float] = {}
        self._is_closing = self._has_gap = False
        self._unwanted: set[object] = set()
        self._stream: Response | None = None
        self.finished = threading.Event()
        self.thread = threading.Thread(target=self._work, name="blanket-dispatch", daemon=True)
        self.thread.start()
        threading.Thread(target=self._listen, name="blanket-events", daemon=True).start()

    def add(self, job: Job) -> None:
        self._inbox.put(lambda: self._unsent.append(job))

    def cancel(self, family: object) -> None:
        self._inbox.put(lambda: self._unwanted.add(family))

    def cancel_all(self, even_running: bool) -> None:
        def act() -> None:
            for job in [*self._unsent, *self._sent.values()]:
                if even_running or not any(future.running() for future in job.futures.values()):
                    self._unwanted.add(job.family)

        self._inbox.put(act)

    def close(self) -> None:
        """Finishes once every future is settled."""
        self._inbox.put(partial(setattr, self, "_is_closing", True))

    def _listen(self) -> None:
        while not self.finished.is_set():
            try:
                with self._client._cluster.stream(EVENTS) as self._stream:
                    if self.finished.is_set():
                        return
                    self._inbox.put(partial(self._on_event, {"event": "gap"}))
                    for event in self._stream.events():
                        fields = {"event": event.get("event")} | json.loads(event["data"])
                        self._inbox.put(partial(self._on_event, fields))
            except Exception as error:
                self._inbox.put(partial(self._give_up, error))
                self.finished.wait(IDLE_SECONDS)
            self.finished.wait(PAUSE_SECONDS)

    def _work(self) -> None:
        has_more = False
        while not self._is_closing or self._sent or self._unsent:
            try:
                self._receive(0 if has_more else RECHECK_SECONDS if self._due else IDLE_SECONDS)
                self._cancel_unwanted()
                self._catch_up()
                self._collect()
                has_more = self._send()
            except BaseException as error:
                self._give_up(error)
        self.finished.set()
        if self._stream:
            self._stream.interrupt()

    def _receive(self, timeout: float) -> None:
        try:
            self._inbox.get(timeout=timeout)()
        except queue.Empty:
            # A new connection through ssh would be a new login.
            if timeout == IDLE_SECONDS and not any(n.is_ssh for n in self._client._cluster.nodes):
                self._client._cluster.close_idle()
        for _ in range(self._inbox.qsize()):
            self._inbox.get()()

    def _on_event(self, event: Json) -> None:
        if event["event"] == "gap":
            self._has_gap = True
        elif job := self._sent.get(event["parent"] or event["id"]):
            if event["event"] == "task:removed" and not event["parent"]:
                self._fail(job, BlanketError(f"task {job.id} was removed", "TASK_UNKNOWN"))
            elif event["event"] == "task:ended":
                self._due[event["id"]] = job, 0
            elif event["state"] == "RUNNING":
                self._mark_running(job)

    def _mark_running(self, job: Job) -> None:
        if 0 in job.futures and not _start(job.futures[0]):
            # It was cancelled a moment ago, and `_cancel_unwanted` stops its task.
            job.futures.clear()

    def _send(self) -> bool:
        """Submits one list of jobs, and returns whether there were any."""
        limit = self._max_workers or math.inf
        used = sum(len(job.futures) for job in self._sent.values()) if self._max_workers else 0
        jobs, size = [], 0
        while self._unsent and size < LIST_BYTES:
            used += int(min(len(self._unsent[0].futures), limit))
            if used > limit:
                break
            jobs.append(self._unsent.popleft())
            size += len(json.dumps(jobs[-1].submission.to_json()))
        if not jobs:
            return False
        results: Iterable[Json | Exception]
        try:
            results = self._client._submit([job.submission for job in jobs])
        except Exception as error:
            results = [error] * len(jobs)
        for job, result in zip(jobs, results, strict=True):
            if isinstance(result, Exception):
                self._fail(job, result)
            else:
                job.id = result["id"]
                self._sent[job.id] = job
        return True

    def _catch_up(self) -> None:
        """Finds the ends that the event stream has missed."""
        if not self._has_gap:
            return
        self._has_gap = False
        unseen = dict(self._sent)
        for task in self._client.tasks(ids=list(unseen)):
            job = unseen.pop(task.id)
            if task.ended:
                self._due[task.id] = job, 0
            elif job.only:
                self._collect_members(job)
            elif task.state == "RUNNING":
                self._mark_running(job)
        for job in unseen.values():
            # Unlike a list, this also asks the other nodes.
            try:
                if self._client.task(job.id).ended:
                    self._due[job.id] = job, 0
            except BlanketError as error:
                self._fail(job, error)

    def _collect(self) -> None:
        now = time.monotonic()
        due = {id: job for id, (job, at) in self._due.items() if at <= now}
        found = {task.id: task for task in self._client.tasks(ids=list(due))}
        for id, job in due.items():
            del self._due[id]
            task = found.get(id)
            if not job.futures:
                self._missing_since.pop(id, None)
            elif task is None or not task.ended:
                # The event came from a node that is ahead of this one.
                self._due[id] = job, now + RECHECK_SECONDS
            elif task.fields["group"]:
                self._end_array(job, task)
            else:
                self._settle(job, task)

    def _collect_members(self, job: Job) -> set[int]:
        """Settles the members that have ended, and returns the indexes of all."""
        indexes = set()
        for member in self._client.tasks(parent=job.id, retried=False):
            indexes.add(member.fields["index"])
            if member.ended:
                self._settle(job, member)
        return indexes

    def _end_array(self, job: Job, group: Task) -> None:
        launched = self._collect_members(job)
        absent = job.futures.keys() - launched
        # A node may hear of a group's end before it hears of the last members.
        patience = 0 if group.state in ("STOPPED", "EXPIRED", "SKIPPED") else PATIENCE_SECONDS
        if absent and not self._postpone(job, group.id, patience):
            error = group.failure()
            for index in absent:
                self._resolve(job, index, error=error)

    def _settle(self, job: Job, task: Task) -> None:
        index = task.fields["index"] if job.only else 0
        if index not in job.futures:
            return
        try:
            result = fetch_result(task)
        except BlanketError as error:
            if error.code in ("NODE_AWAY", "FILES_GONE"):
                self._on_lost_result(job, index, task, error)
            else:
                self._resolve(job, index, error=error)
            return
        self._missing_since.pop(task.id, None)
        try:
            value = value_of(task, result)
        except BaseException as error:
            self._resolve(job, index, error=error)
        else:
            self._resolve(job, index, value)

    def _on_lost_result(self, job: Job, index: int, task: Task, error: BlanketError) -> None:
        policy = task.fields["onLost"]
        if error.code == "NODE_AWAY" and self._postpone(job, task.id, AWAY_SECONDS_MAX[policy]):
            return
        if policy != "rerun":
            message = f"task {task.id} has ended, but its result is not available: {error}"
            self._resolve(job, index, error=NodeLost(message, task.fields))
            return
        log.warning("running task %s again, because its result is lost: %s", task.id[:8], error)
        future = self._take(job, index)
        if job.only:
            again = job.only(index)
            self._unsent.appendleft(Job(again, {1: future}, lambda _: again, job.family))
        else:
            self._unsent.appendleft(Job(job.submission, {0: future}, None, job.family))

    def _postpone(self, job: Job, id: str, seconds_max: float) -> bool:
        now = time.monotonic()
        if now - self._missing_since.setdefault(id, now) >= seconds_max:
            del self._missing_since[id]
            return False
        self._due[id] = job, now + RECHECK_SECONDS
        return True

    def _cancel_unwanted(self) -> None:
        unwanted, self._unwanted = self._unwanted, set()
        if not unwanted:
            return
        jobs = [job for job in [*self._unsent, *self._sent.values()] if job.family in unwanted]
        self._unsent = deque(job for job in self._unsent if job.family not in unwanted)
        # Newest first, so that waiting tasks do not start in the slots of cancelled ones.
        ids = [job.id for job in reversed(jobs) if job.id]
        for start in range(0, len(ids), CANCELS_PER_REQUEST):
            try:
                self._client.cancel(ids=ids[start : start + CANCELS_PER_REQUEST])
            except BlanketError as error:
                log.warning("some tasks were not cancelled; see `blanket ps`: %s", error)
        for job in jobs:
            for future in job.futures.values():
                future.cancel()
            self._fail(job, CancelledError())

    def _give_up(self, cause: BaseException) -> None:
        self._due.clear()
        while self._unsent:
            self._fail(self._unsent.popleft(), cause)
        for job in list(self._sent.values()):
            message = f"lost track of task {job.id}, which may go on: {cause}"
            error = BlanketError(message, getattr(cause, "code", "INTERNAL"))
            error.__cause__ = cause
            self._fail(job, error)

    def _fail(self, job: Job, error: BaseException) -> None:
        self._sent.pop(job.id, None)
        for index in list(job.futures):
            self._resolve(job, index, error=error)

    def _resolve(
        self, job: Job, index: int, value: Any = None, error: BaseException | None = None
    ) -> None:
        future = self._take(job, index)
        if not _start(future):
            return
        if error is None:
            future.set_result(value)
        else:
            future.set_exception(error)

    def _take(self, job: Job, index: int) -> Future[Any]:
        if len(job.futures) == 1:
            self._sent.pop(job.id, None)
        return job.futures.pop(index)


def _start(future: Future[Any]) -> bool:
    """False if the future was cancelled. Those who wait for it then learn that, once."""
    return future.running() or future.set_running_or_notify_cancel()
