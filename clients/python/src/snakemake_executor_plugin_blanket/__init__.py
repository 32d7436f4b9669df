"""`snakemake --executor blanket`. Snakemake finds this package by its name."""

import math
import os
import threading
import uuid
from collections.abc import AsyncIterator
from typing import Any

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.remote import RemoteExecutor
from snakemake_interface_executor_plugins.settings import CommonSettings, SharedFSUsage

from blanket_client import BlanketError, Client, Task
from blanket_client._errors import failure_of
from blanket_client._http import is_outage, patience

from ._sizing import NODE_DRIVERS, Size, capacities, fit, with_model

common_settings = CommonSettings(
    non_local_exec=True,
    implies_no_shared_fs=False,
    job_deploy_sources=True,
    # They become the task's variables, where Blanket masks those that look like secrets.
    pass_envvar_declarations_to_cmd=False,
    auto_deploy_default_storage_provider=False,
)

UNFINISHED = ["SCHEDULED", "BLOCKED", "WAITING", "PAUSED", "HELD", "CLAIMED", "RUNNING"]
POLL_SECONDS_MIN = 0.5
# After Ctrl-C: how long to try a cluster that refuses connections, and how long to wait in all.
CANCEL_PATIENCE_SECONDS = 10
CANCEL_SECONDS_MAX = 60
REPORT_LINES = 20


class Executor(RemoteExecutor):  # type: ignore[misc]
    def __init__(self, workflow: Any, logger: Any) -> None:
        # The base class starts the thread that polls.
        self._run = uuid.uuid4().hex
        self._label = f"snakemake={self._run}"
        self._pause = POLL_SECONDS_MIN
        shared = workflow.storage_settings.shared_fs_usage
        self._cwd = workflow.workdir_init if SharedFSUsage.SOURCES in shared else None
        self._sends_environment = bool(self._cwd) and SharedFSUsage.SOFTWARE_DEPLOYMENT in shared
        self._is_cancelled = False
        try:
            self._client = Client(patience=math.inf)
            self._client.request("GET", "/version")
        except BlanketError as error:
            raise WorkflowError(str(error)) from None
        super().__init__(workflow, logger)
        logger.info(f"List this run's tasks with: blanket ps --label {self._label}")

    def run_jobs(self, jobs: list[Any]) -> None:
        try:
            self._nodes = self._client.request("GET", "/node/")
            self._type = self._client.request("GET", "/task_type/bash_task")
            # This request wakes the cards.
            needs_cards = any(map(_gpu_model, jobs))
            self._cards = self._client.request("GET", "/gpus")["gpus"] if needs_cards else []
        except BlanketError as error:
            self._client._warn_once(f"cannot fit the jobs to the nodes: {error}")
            self._nodes, self._type, self._cards = [], {}, []
        super().run_jobs(jobs)

    def run_job(self, job: Any) -> None:
        tags = str(job.resources.get("blanket_tags") or "").replace(",", " ").split()
        memory = round((_amount(job, "mem_mb") or 0) * 1e6)
        seconds = 60 * (_amount(job, "runtime") or 0)
        model, nodes = self._choose_by_model(_gpu_model(job))
        sizes = capacities(nodes, self._type, tags, seconds)
        size = fit(Size(job.threads, memory, _gpus(job)), sizes)
        command = self.format_job_exec(job)
        if size.cpus < job.threads:
            threads = math.ceil(size.cpus)
            # The last --cores counts.
            command += f" --cores {threads}"
            self.logger.info(f"Job {job.jobid} is scaled down to fit a node (threads: {threads}).")
        try:
            task = self._submit(
                command,
                name=f"{job.name[:60]}-{job.jobid}",
                labels={"snakemake": self._run},
                env=self.envvars(),
                cwd=self._cwd,
                cpus=size.cpus or None,
                memory=size.memory or None,
                gpus=size.gpus or None,
                gpu_model=model,
                timeout=seconds or None,
                tags=tags or None,
                pool=job.resources.get("blanket_pool"),
                on_lost=job.resources.get("blanket_on_lost"),
            )
        except BlanketError as error:
            raise WorkflowError(f"cannot submit a job of {job.name}: {error}") from None
        self.logger.info(f"Job {job.jobid} is task {task.id}.")
        self.report_job_submission(SubmittedJobInfo(job, external_jobid=task.id))

    async def check_active_jobs(self, active_jobs: list[Any]) -> AsyncIterator[Any]:
        try:
            # The next poll is the retry, because Snakemake cannot exit during a poll.
            with patience(0):
                ended = self._ended({info.external_jobid for info in active_jobs})
        except BlanketError as error:
            if not is_outage(error):
                self.logger.warning(f"Cannot check the jobs, and will try again: {error}")
            ended = {}
        longest = self.workflow.remote_execution_settings.seconds_between_status_checks
        self._pause = min(
            longest, self._pause * 1.2 if active_jobs and not ended else POLL_SECONDS_MIN
        )
        self.next_seconds_between_status_checks = self._pause
        for info in active_jobs:
            if info.external_jobid not in ended:
                yield info
            elif (task := ended[info.external_jobid]) is None:
                self.report_job_error(info, msg=f"task {info.external_jobid} was removed\n")
            elif task.state == "SUCCESS":
                self.report_job_success(info)
            else:
                self.report_job_error(info, msg=f"{failure_of(task.fields, self._stderr(task))}\n")

    def cancel(self) -> None:
        # On a silent network, the requests would take minutes to time out.
        thread = threading.Thread(target=super().cancel, daemon=True)
        thread.start()
        thread.join(CANCEL_SECONDS_MAX)
        if not self._is_cancelled:
            self.logger.error(f"Jobs may go on; run `blanket cancel --label {self._label}`.")

    def cancel_jobs(self, active_jobs: list[Any]) -> None:
        # `active_jobs` is empty during a poll, and lacks a job that is being submitted.
        try:
            with patience(CANCEL_PATIENCE_SECONDS):
                self._client.cancel(label=self._label)
            self._is_cancelled = True
        except BlanketError as error:
            self.logger.error(f"Cannot cancel the jobs: {error}")

    def _choose_by_model(self, model: str | None) -> tuple[str | None, list[Any]]:
        """The model to ask for, and the nodes that the job must fit."""
        if model is None:
            return None, self._nodes
        matching = with_model(self._nodes, self._cards, model)
        needs_allocation = not matching and any(node.get("allocations") for node in self._nodes)
        if needs_allocation or self._type.get("driver", "local") not in NODE_DRIVERS:
            self._client._warn_once("gpu_model is ignored in a batch system; use blanket_tags")
            return None, self._nodes
        return model, matching or self._nodes

    def _submit(self, command: str, **options: Any) -> Task:
        if not self._sends_environment:
            return self._client.run(command, **options)
        try:
            # With cwd, any node's own copy of the directory would do.
            is_own = os.path.realpath(options["cwd"]) == os.getcwd()
            own = {name: value for name, value in options.items() if name != "cwd" or not is_own}
            return self._client.run(command, here=True, **own)
        except BlanketError as error:
            # Only a strict environment is the admin's choice. The user can repair the rest.
            refusal = (error.code, error.details.get("field"))
            if refusal != ("ENVIRONMENT_INVALID", "sealedEnvironment"):
                raise
            self._sends_environment = False
            self.logger.warning(
                "Jobs get the node's environment; pass variables with --envvars. "
                f"The cluster refused yours: {error}"
            )
        return self._client.run(command, **options)

    def _stderr(self, task: Task) -> str:
        if task.state not in ("ERROR", "TIMEDOUT"):
            return ""
        try:
            with patience(0):
                tail = self._client._cluster.read(f"/task/{task.id}/log/tail?stream=stderr&n=1000")
        except BlanketError:
            return f"See its output with `blanket logs {task.id}`."
        lines = tail.decode(errors="replace").splitlines()
        # The command's own output comes before Snakemake's report, which quotes the whole rule.
        at = next((n for n, one in enumerate(lines) if one.endswith("RuleException:")), len(lines))
        return "\n".join(one[:500] for one in lines[max(at - REPORT_LINES, 0) : at + REPORT_LINES])

    def _ended(self, ids: set[str]) -> dict[str, Task | None]:
        """Those of the tasks that have ended, with None for one that was removed."""
        if not ids:
            return {}
        ids = ids - {task.id for task in self._client.tasks(label=self._label, states=UNFINISHED)}
        found: dict[str, Task | None] = {t.id: t for t in self._client.tasks(ids=list(ids))}
        for id in ids - found.keys():
            try:
                found[id] = self._client.task(id)
            except BlanketError as error:
                if error.code not in ("TASK_UNKNOWN", "TASK_GONE"):
                    raise
                found[id] = None
        return {id: task for id, task in found.items() if task is None or task.ended}


def _gpus(job: Any) -> float:
    return _amount(job, "gpu") or _amount(job, "gpus") or 0


def _gpu_model(job: Any) -> str | None:
    """A model in the default resources must not give every job a GPU."""
    model = str(job.resources.get("gpu_model") or "")
    return model if _gpus(job) and model not in ("", "<TBD>") else None


def _amount(job: Any, name: str) -> float | None:
    value = job.resources.get(name)
    try:
        # Snakemake writes <TBD> for an amount that depends on a file which does not exist yet.
        return None if value is None or str(value) == "<TBD>" else float(value) or None
    except ValueError:
        raise WorkflowError(f"{name} of {job.name} must be a number, not {value!r}") from None
