"""Submits an executor's jobs and settles their futures.

One thread owns all state and makes all requests, so Ctrl-C never interrupts a submission, and the
end of a task is never handled before its submission. A second thread reads the event stream.
"""

import json
import math
import os
import queue
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import CancelledError, Future
from dataclasses import dataclass, field
from functools import partial
from itertools import batched
from typing import Any

from ._client import Client, Submission
from ._echo import Echo
from ._errors import BlanketError, Json, NodeLost, log
from ._http import PATIENCE_SECONDS, PAUSE_SECONDS, Response, is_outage, patience
from ._results import fetch_result, value_of
from ._task import Task
from ._versions import NOTHING_SENT, Sent

EVENTS = "/events?types=task:created,task:changed,task:ended,task:removed"
# A list of submissions may have 512 KiB, and one submission 48 KiB.
LIST_BYTES = 200_000
CANCELS_PER_REQUEST = 1000
RECHECK_SECONDS = 0.5
IDLE_SECONDS = 2.0
UNSTARTED = ["SCHEDULED", "BLOCKED", "WAITING", "PAUSED"]
# How long the node that has a result may be unreachable, for each `on_lost`.
AWAY_SECONDS_MAX = {"rerun": 2.0, "skip": PATIENCE_SECONDS, "hold": math.inf}


class TaskFuture[T](Future[T]):
    """What `Executor.submit` returns."""

    def __init__(self) -> None:
        super().__init__()
        self._accepted: Future[Task] = Future()

    @property
    def task(self) -> Task:
        """The call's task. Waits until the cluster has accepted it, and raises if it never will."""
        return self._accepted.result()


@dataclass(eq=False)
class Job:
    """One task or array. `futures` has the unsettled ones, by member index or under 0."""

    submission: Submission
    futures: dict[int, Future[Any]]
    # For an array: the submission that computes only the member with this index.
    only: Callable[[int], Submission] | None = None
    # Shared with the jobs that compute its lost results again.
    family: object = field(default_factory=object)
    accepted: Future[Task] = field(default_factory=Future)
    sent: Sent = NOTHING_SENT
    # For how many seconds its submission waits for a node.
    patience: float = math.inf
    added_at: float = field(default_factory=time.monotonic)
    key: str = field(default_factory=lambda: str(uuid.uuid4()))
    # An answer to its submission was lost.
    may_exist: bool = False
    id: str = ""

    @property
    def is_patient(self) -> bool:
        return self.patience > PATIENCE_SECONDS


class Dispatcher:
    def __init__(self, client: Client, max_workers: int | None, follows: bool) -> None:
        self._client = client
        self._max_workers = max_workers
        self._inbox: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
        self._unsent: deque[Job] = deque()
        self._sent: dict[str, Job] = {}
        # Tasks whose end is known or suspected, with the time at which to look at each.
        self._due: dict[str, tuple[Job, float]] = {}
        self._missing_since: dict[str, float] = {}
        self._is_closing = self._has_gap = self._is_offline = False
        self._follows = follows
        self._echoes: dict[str, tuple[Job, Echo]] = {}
        self._polled_at = 0.0
        # The families whose calls are cancelled unless they have started, and those cancelled whole.
        self._withdrawn: set[object] = set()
        self._unwanted: set[object] = set()
        # Tasks to cancel once the cluster can be reached.
        self._uncancelled: list[str] = []
        self._stream: Response | None = None
        self.finished = threading.Event()
        self.thread = threading.Thread(target=self._work, name="blanket-dispatch", daemon=True)
        self.thread.start()
        threading.Thread(target=self._listen, name="blanket-events", daemon=True).start()

    def add(self, job: Job) -> None:
        self._inbox.put(partial(self._enqueue, job))

    def cancel(self, family: object, even_running: bool = True) -> None:
        self._inbox.put(partial(self._mark, family, even_running))

    def cancel_all(self, even_running: bool) -> None:
        def act() -> None:
            for job in [*self._unsent, *self._sent.values()]:
                self._mark(job.family, even_running)

        self._inbox.put(act)

    def _mark(self, family: object, even_running: bool) -> None:
        if even_running:
            self._unwanted.add(family)
        else:
            self._withdrawn.add(family)
            self._polled_at = 0

    def flush(self) -> None:
        """Waits a moment for the cancellations that were asked for."""
        done = threading.Event()
        for step in (self._cancel_unwanted, self._withdraw, done.set):
            self._inbox.put(step)
        done.wait(0 if self.finished.is_set() else IDLE_SECONDS)

    def close(self) -> None:
        """Finishes once every future is settled."""
        self._inbox.put(partial(setattr, self, "_is_closing", True))

    def _listen(self) -> None:
        while not self.finished.is_set():
            try:
                with patience(0), self._client._cluster.stream(EVENTS) as self._stream:
                    if self.finished.is_set():
                        return
                    self._inbox.put(partial(self._on_event, {"event": "gap"}))
                    for event in self._stream.events():
                        fields = {"event": event.get("event")} | json.loads(event["data"])
                        self._inbox.put(partial(self._on_event, fields))
            except Exception as error:
                self._inbox.put(partial(self._on_error, error))
                self.finished.wait(IDLE_SECONDS)
            self.finished.wait(PAUSE_SECONDS)

    def _work(self) -> None:
        has_more = False
        while not self.finished.is_set() or self._uncancelled:
            try:
                is_polling = self._due or self._withdrawn or self._echoes
                pause = RECHECK_SECONDS if is_polling and not self._is_offline else IDLE_SECONDS
                self._receive(0 if has_more else pause)
                # No request waits for ever, so that Ctrl-C gets its turn.
                with patience(min(self._client._cluster.patience, PATIENCE_SECONDS)):
                    has_more = self._advance()
            except BaseException as error:
                has_more = False
                self._on_error(error)
            if self._is_closing and not (self._sent or self._unsent):
                self.finished.set()
        if self._stream:
            self._stream.interrupt()

    def _advance(self) -> bool:
        self._cancel_unwanted()
        self._drop_unsent(self._withdrawn)
        if self._is_offline and (self._sent or self._unsent or self._uncancelled):
            with patience(0):
                self._client.request("GET", "/version")
            self._is_offline = False
        self._send_cancels()
        self._catch_up()
        self._collect()
        if time.monotonic() - self._polled_at >= RECHECK_SECONDS:
            self._withdraw()
            self._show_news()
            self._polled_at = time.monotonic()
        return self._send()

    def _on_error(self, error: BaseException) -> None:
        if not is_outage(error):
            self._give_up(error)
            return
        self._is_offline = self._has_gap = True
        self._missing_since.clear()
        jobs, self._unsent = self._unsent, deque()
        for job in jobs:
            if time.monotonic() - job.added_at >= job.patience:
                self._fail(job, error)
            else:
                self._unsent.append(job)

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
                self._mark_running(job, event["id"])

    def _mark_running(self, job: Job, id: str) -> None:
        if not (job.only and id == job.id):
            self._follow(job, id)
        if 0 in job.futures and not _start(job.futures[0]):
            # It was cancelled a moment ago, and `_cancel_unwanted` stops its task.
            job.futures.clear()

    def _follow(self, job: Job, id: str) -> None:
        if self._follows and id not in self._echoes:
            self._echoes[id] = job, Echo(Task(self._client, {"id": id}))

    def _show_news(self) -> None:
        self._echoes = {id: one for id, one in self._echoes.items() if one[0].futures}
        for _, echo in self._echoes.values():
            echo.print_news()
        if os.getenv("BLANKET_TASK_ID"):
            for task in self._client.tasks(ids=list(self._sent)[:1]):
                task._warn_of_deadlock()

    def _enqueue(self, job: Job) -> None:
        if limit := self._max_workers:
            used = len(self._unsent) + sum(len(one.futures) for one in self._sent.values())
            if used + min(len(job.futures), limit) > limit:
                # Its turn may come hours later, during an outage.
                job.patience = math.inf
        self._unsent.append(job)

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
        submissions = [j.submission.keyed(j.key) if j.is_patient else j.submission for j in jobs]
        results: Iterable[Json | Exception]
        try:
            results = self._client._submit(submissions)
        except Exception as error:
            results = [error] * len(jobs)
        again = []
        for job, result in zip(jobs, results, strict=True):
            if not isinstance(result, Exception):
                self._accept(job, Task(self._client, result))
            elif job.is_patient and is_outage(result):
                job.may_exist = True
                again.append(job)
            else:
                self._fail(job, result)
        self._unsent.extendleft(reversed(again))
        for result in results:
            if isinstance(result, Exception) and is_outage(result):
                raise result
        return True

    def _accept(self, job: Job, task: Task) -> None:
        job.id, task._sent = task.id, job.sent
        self._sent[job.id] = job
        self._has_gap |= job.may_exist
        job.accepted.set_result(task)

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
                self._mark_running(job, task.id)
        for job in unseen.values():
            # Unlike a list, this also asks the other nodes.
            try:
                if self._client.task(job.id).ended:
                    self._due[job.id] = job, 0
            except BlanketError as error:
                if is_outage(error):
                    raise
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
            elif member.state == "RUNNING":
                self._follow(job, member.id)
        return indexes

    def _end_array(self, job: Job, group: Task) -> None:
        launched = self._collect_members(job)
        absent = job.futures.keys() - launched
        # A node may hear of a group's end before it hears of the last members.
        seconds = 0 if group.state in ("STOPPED", "EXPIRED", "SKIPPED") else PATIENCE_SECONDS
        if absent and not self._postpone(job, group.id, seconds):
            error = CancelledError() if job.family in self._withdrawn else group.failure()
            for index in absent:
                self._resolve(job, index, error=error)

    def _settle(self, job: Job, task: Task) -> None:
        index = task.fields["index"] if job.only else 0
        if index not in job.futures:
            self._echoes.pop(task.id, None)
            return
        if not job.only:
            job.accepted.result().fields = task.fields
        if task.state == "STOPPED" and job.family in self._withdrawn:
            self._resolve(job, index, error=CancelledError())
            return
        try:
            result = fetch_result(self._client, task.fields)
        except BlanketError as error:
            if is_outage(error):
                raise
            if error.code in ("NODE_AWAY", "FILES_GONE"):
                self._on_lost_result(job, index, task, error)
            else:
                self._resolve(job, index, error=error)
            return
        self._missing_since.pop(task.id, None)
        if self._follows and task.fields["startedAt"]:
            self._follow(job, task.id)
            self._echoes[task.id][1].print_news(is_last=True)
            del self._echoes[task.id]
        try:
            # A chunk lists failed items only if its map has `return_exceptions`.
            value = value_of(self._client, task.fields, result, return_exceptions=True)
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
            assert isinstance(future, TaskFuture)
            rerun = Job(job.submission, {0: future}, None, job.family, sent=job.sent)
            future._accepted = rerun.accepted
            self._unsent.appendleft(rerun)

    def _postpone(self, job: Job, id: str, seconds_max: float) -> bool:
        now = time.monotonic()
        if now - self._missing_since.setdefault(id, now) >= seconds_max:
            del self._missing_since[id]
            return False
        self._due[id] = job, now + RECHECK_SECONDS
        return True

    def _drop_unsent(self, families: set[object]) -> None:
        if not families:
            return
        dropped = [job for job in self._unsent if job.family in families]
        self._unsent = deque(job for job in self._unsent if job.family not in families)
        if any(job.may_exist for job in dropped):
            log.warning("some cancelled calls may have reached the cluster; see `blanket ps`")
        for job in dropped:
            self._fail(job, CancelledError())

    def _withdraw(self) -> None:
        if not self._withdrawn:
            return
        jobs = [job for job in self._sent.values() if job.family in self._withdrawn]
        self._withdrawn = {job.family for job in jobs}
        singles = [job.id for job in jobs if 0 in job.futures and not job.futures[0].running()]
        for ids in batched(singles, CANCELS_PER_REQUEST, strict=False):
            _cancel_unstarted(self._client, ids=list(ids))
        for group in self._client.tasks(ids=[job.id for job in jobs if job.only]):
            if not group.ended and (group.state == "PAUSED" or group.fields["group"]["waiting"]):
                _wind_down(self._client, group)

    def _cancel_unwanted(self) -> None:
        unwanted, self._unwanted = self._unwanted, set()
        if not unwanted:
            return
        self._drop_unsent(unwanted)
        jobs = [job for job in self._sent.values() if job.family in unwanted]
        # Newest first, so that waiting tasks do not start in the slots of cancelled ones.
        self._uncancelled += [job.id for job in reversed(jobs)]
        try:
            self._send_cancels()
        finally:
            for job in jobs:
                self._fail(job, CancelledError())

    def _send_cancels(self) -> None:
        while ids := self._uncancelled[:CANCELS_PER_REQUEST]:
            try:
                self._client.cancel(ids=ids)
            except BlanketError as error:
                named = " ".join(id[:8] for id in ids[:10]) + (" …" if len(ids) > 10 else "")
                warning = f"the tasks {named} are not cancelled yet; see `blanket ps`: {error}"
                self._client._warn_once(warning, key=named)
                if is_outage(error):
                    raise
            del self._uncancelled[: len(ids)]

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
        if not job.accepted.done():
            job.accepted.set_exception(error)
        for index in list(job.futures):
            self._resolve(job, index, error=error)

    def _resolve(
        self, job: Job, index: int, value: Any = None, error: BaseException | None = None
    ) -> None:
        future = self._take(job, index)
        if isinstance(error, CancelledError) and error.__cause__ is None:
            future.cancel()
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


def _pause(client: Client, **filters: Any) -> None:
    client.request("POST", "/task/bulk", {"action": "pause", "filter": filters})


def _cancel_unstarted(client: Client, **filters: Any) -> None:
    """The cluster refuses to pause a task that was claimed, so this cannot race with a start."""
    _pause(client, **filters, states=UNSTARTED)
    client.cancel(**filters, states="PAUSED")


def _wind_down(client: Client, group: Task) -> None:
    """Lets an array start no further member, and cancels it once the others have ended."""
    if group.state != "PAUSED":
        _pause(client, ids=[group.id], states=[*UNSTARTED, "RUNNING"])
    _cancel_unstarted(client, parent=group.id)
    if not list(client.tasks(parent=group.id, states=["CLAIMED", "RUNNING", "HELD"], limit=1)):
        client.cancel(ids=[group.id])


def _start(future: Future[Any]) -> bool:
    """False if the future was cancelled. Those who wait for it then learn that, once."""
    return future.running() or future.set_running_or_notify_cancel()
