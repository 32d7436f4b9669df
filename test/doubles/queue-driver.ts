import type { JobStatus } from "../../src/core/driver/job.ts";
import type { RunEnd } from "../../src/core/store/journal.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { Driver, DriverListener, DriverRequest } from "../../src/ports/driver.ts";

interface Job {
  readonly request: DriverRequest;
  readonly status: JobStatus;
  startedAt?: number;
  end?: RunEnd;
}

/** A driver whose jobs wait until the test starts and ends them. They outlive daemons. */
export interface QueueDriver {
  /** In the order of their submission. */
  readonly jobs: readonly Job[];
  /** While it is set, the driver ignores stops. */
  isDeaf: boolean;
  open(clock: Clock): Driver;
  /** These two apply to the newest job of the task. */
  start(id: string): void;
  end(id: string, end?: Partial<RunEnd>): void;
  setProblem(problem: string | undefined): void;
}

/** Without `attemptsMax`, the driver is local. */
export function createQueueDriver(name: string, attemptsMax?: number): QueueDriver {
  const jobs: Job[] = [];
  let clock: Clock;
  let listener: DriverListener;
  let problem: string | undefined;
  const later = (work: () => void): void => void clock.after(0, work);

  function jobOf(id: string): Job {
    const job = jobs.findLast(({ request }) => request.id === id);
    if (job === undefined) throw new Error(`${name} has no job for ${id}`);
    return job;
  }

  function report({ request: { id, attempt }, status, startedAt, end }: Job): void {
    if (startedAt !== undefined) listener.started(id, attempt, 0, startedAt);
    else if (end === undefined) listener.jobChanged(id, attempt, status);
    if (end !== undefined) listener.ended(id, attempt, end);
  }

  function change(id: string, fields: Partial<Job>): void {
    const job = Object.assign(jobOf(id), fields);
    later(() => report(job));
  }

  const isLocal = attemptsMax === undefined;
  const driver: Driver = {
    name,
    traits: { isLocal, usesDirectory: true, isDurable: true, takesSecrets: isLocal },
    ...(!isLocal && { attemptsMax }),
    fingerprint: () => (problem === undefined ? {} : { problem }),
    listen: (given) => void (listener = given),
    launch(request) {
      const id = String(jobs.length + 1);
      jobs.push({ request, status: { id, status: `job ${id} is pending: Priority` } });
      change(request.id, {});
    },
    recover({ id }) {
      change(id, {});
      return Promise.resolve({ kind: "pending" });
    },
    stop(id) {
      if (!queue.isDeaf) change(id, { end: { cause: "stopped", at: clock.now() } });
    },
    extend() {},
    acknowledge() {},
  };
  const queue: QueueDriver = {
    jobs,
    isDeaf: false,
    open(given) {
      clock = given;
      return driver;
    },
    start: (id) => change(id, { startedAt: clock.now() }),
    end: (id, end = { cause: "exited", exitCode: 0 }) =>
      change(id, { end: { cause: "exited", at: clock.now(), ...end } }),
    setProblem(next) {
      problem = next;
      later(() => listener.problemChanged?.());
    },
  };
  return queue;
}
