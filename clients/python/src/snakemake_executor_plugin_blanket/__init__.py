"""`snakemake --executor blanket`. Snakemake finds this package by its name."""

import uuid
from collections.abc import AsyncIterator
from typing import Any

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.remote import RemoteExecutor
from snakemake_interface_executor_plugins.settings import CommonSettings, SharedFSUsage

from blanket_client import BlanketError, Client, Task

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


class Executor(RemoteExecutor):  # type: ignore[misc]
    def __init__(self, workflow: Any, logger: Any) -> None:
        # The base class starts the thread that polls.
        self._run = uuid.uuid4().hex
        self._label = f"snakemake={self._run}"
        self._pause = POLL_SECONDS_MIN
        try:
            self._client = Client()
            self._client.request("GET", "/version")
        except BlanketError as error:
            raise WorkflowError(str(error)) from None
        super().__init__(workflow, logger)
        logger.info(f"List this run's tasks with: blanket ps --label {self._label}")

    def run_job(self, job: Any) -> None:
        is_shared = SharedFSUsage.SOURCES in self.workflow.storage_settings.shared_fs_usage
        megabytes = _amount(job, "mem_mb")
        try:
            task = self._client.run(
                self.format_job_exec(job),
                name=f"{job.name[:60]}-{job.jobid}",
                labels={"snakemake": self._run},
                env=self.envvars(),
                cwd=self.workflow.workdir_init if is_shared else None,
                cpus=job.threads or None,
                memory=megabytes and round(megabytes * 1e6),
                gpus=_amount(job, "gpu") or _amount(job, "gpus"),
                timeout=60 * (_amount(job, "runtime") or 0),
                tags=job.resources.get("blanket_tags"),
                pool=job.resources.get("blanket_pool"),
                on_lost=job.resources.get("blanket_on_lost"),
            )
        except BlanketError as error:
            raise WorkflowError(f"cannot submit a job of {job.name}: {error}") from None
        self.logger.info(f"Job {job.jobid} is task {task.id}.")
        self.report_job_submission(SubmittedJobInfo(job, external_jobid=task.id))

    async def check_active_jobs(self, active_jobs: list[Any]) -> AsyncIterator[Any]:
        try:
            ended = self._ended({info.external_jobid for info in active_jobs})
        except BlanketError as error:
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
                self.report_job_error(info, msg=f"{task.failure()}\n")

    def cancel_jobs(self, active_jobs: list[Any]) -> None:
        # `active_jobs` is empty during a poll, and lacks a job that is being submitted.
        try:
            self._client.cancel(label=self._label)
        except BlanketError as error:
            advice = f"run `blanket cancel --label {self._label}`"
            self.logger.error(f"Cannot cancel the jobs ({error}); {advice}.")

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


def _amount(job: Any, name: str) -> float | None:
    value = job.resources.get(name)
    try:
        # Snakemake writes <TBD> for an amount that depends on a file which does not exist yet.
        return None if value is None or str(value) == "<TBD>" else float(value) or None
    except ValueError:
        raise WorkflowError(f"{name} of {job.name} must be a number, not {value!r}") from None
