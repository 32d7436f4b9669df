import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { createSystemClock } from "../../src/adapters/clock-system/clock-system.ts";
import type { JobStatus } from "../../src/core/driver/job.ts";
import type { TaskId } from "../../src/core/ids.ts";
import { livePath, logName } from "../../src/core/log/live.ts";
import { type JournalStarting, noBootId, type RunEnd } from "../../src/core/store/journal.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { Driver, DriverFacts, DriverInput, DriverRequest } from "../../src/ports/driver.ts";
import { eventually } from "../support/eventually.ts";
import { processesWith } from "../support/keeper.ts";

/** One driver with state of its own. Commands are sh scripts, and work in their directory. */
export interface DriverHarness {
  /** The absolute path under which the tasks' directories are. */
  readonly results: string;
  readonly input?: Partial<DriverInput>;
  readonly journal?: Partial<JournalStarting>;
  /** Starts a daemon's driver on the same state as before. `clock` stops when it crashes. */
  daemon(clock: Clock): Promise<{ readonly driver: Driver; crash(): Promise<void> | void }>;
  /** The jobs, containers and files that the driver still has. */
  leftovers?(): Promise<readonly string[]> | readonly string[];
  dispose(): Promise<void>;
}

/** The engine's side of one attempt. It remembers reports across daemons, as the store does. */
export interface Attempt {
  readonly id: TaskId;
  readonly request: DriverRequest;
  readonly journal: JournalStarting;
  /** The kinds of the reports to the current daemon, in order. */
  reports: string[];
  job?: JobStatus;
  startedAt?: number;
  result?: RunEnd | "voided";
}

/** Drives a harness as the engine would. */
export interface Bench {
  driver(): Driver;
  /** Journals an attempt. The script's first line counts its start. */
  journal(script: string, more?: Partial<DriverRequest>): Attempt;
  launch(script: string, more?: Partial<DriverRequest>): Attempt;
  crash(): Promise<void>;
  /** Starts the next daemon, which recovers every attempt that has not been voided. */
  restart(): Promise<void>;
  /** Acknowledges every attempt that has ended, and waits until nothing of any is left. */
  finish(): Promise<void>;
}

/** A batch system on a busy machine takes a while. */
const patienceMs = 60_000;

/** Runs until `release`, beside a child. */
export const untilReleased = `sleep 600 & until [ -s exit ]; do sleep 0.05; done; kill -9 $!; exit "$(cat exit)"`;

export async function openBench(harness: DriverHarness): Promise<Bench> {
  const attempts = new Map<string, Attempt>();
  let daemon = await startDaemon(harness, attempts);

  function journal(script: string, more: Partial<DriverRequest> = {}): Attempt {
    const attempt = newAttempt(harness, daemon.driver, script, more);
    attempts.set(attempt.id, attempt);
    return attempt;
  }

  return {
    driver: () => daemon.driver,
    journal,
    launch(script, more) {
      const attempt = journal(script, more);
      daemon.driver.launch(attempt.request, attempt.journal);
      return attempt;
    },
    crash: () => daemon.crash(),
    async restart() {
      const open = [...attempts.values()].filter(({ result }) => result !== "voided");
      for (const attempt of open) Object.assign(attempt, { reports: [], result: undefined });
      daemon = await startDaemon(harness, attempts);
      for (const attempt of open) {
        const recordedStart = async () => attempt.startedAt;
        const { id, journal: entry } = attempt;
        const journaled = { id, attempt: 1, journal: entry, recordedStart };
        noteFacts(attempt, await daemon.driver.recover(journaled));
      }
      daemon.driver.recovered?.();
    },
    async finish() {
      for (const attempt of attempts.values()) {
        if ((await resultOf(attempt)) !== "voided") daemon.driver.acknowledge(attempt.id, 1);
      }
      const isClean = async () => {
        const left = [...attempts.values()].flatMap(processesOf).map(String);
        left.push(...((await harness.leftovers?.()) ?? []));
        if (left.length > 0) throw new Error(`left behind: ${left.join(", ")}`);
        return true;
      };
      await eventually("nothing is left", isClean, patienceMs);
    },
  };
}

function newAttempt(
  harness: DriverHarness,
  { name, traits }: Driver,
  script: string,
  more: Partial<DriverRequest>,
): Attempt {
  const id = randomUUID().replace(/(?<=^.{14})./, "8") as TaskId;
  const { timeoutMs = 0, killGraceMs = 200 } = more;
  const request: DriverRequest = {
    id,
    attempt: 1,
    argv: ["sh", "-c", `echo >>starts; ${script}`],
    directory: join(harness.results, id),
    input: { type: "contract", options: {}, resources: {}, inherited: ["PATH"], ...harness.input },
    ...more,
    timeoutMs,
    killGraceMs,
    environment: { PATH: "/usr/bin:/bin", BLANKET_TASK_ID: id, ...more.environment },
  };
  const journal: JournalStarting = {
    kind: "starting",
    kernelBootId: traits.isLocal ? "this-boot" : noBootId,
    startedAt: Date.now(),
    worker: `worker-${id}`,
    typeDigest: "",
    typeEnvironment: {},
    driver: name,
    timeoutMs,
    killGraceMs,
    ...harness.journal,
  };
  return { id, request, journal, reports: [] };
}

async function startDaemon(harness: DriverHarness, attempts: ReadonlyMap<string, Attempt>) {
  let isAlive = true;
  const system = createSystemClock();
  const daemon = await harness.daemon({
    ...system,
    after: (delayMs, act) => system.after(delayMs, () => isAlive && act()),
  });
  function note(id: TaskId, kind: string, news: Partial<Attempt>): void {
    const attempt = attempts.get(id);
    if (!isAlive || attempt === undefined) return;
    Object.assign(attempt, news).reports.push(kind);
  }
  daemon.driver.listen({
    started: (id, _attempt, _pid, startedAt) => note(id, "started", { startedAt }),
    ended: (id, _attempt, result) => note(id, "ended", { result }),
    voided: (id) => note(id, "voided", { result: "voided" }),
    jobChanged: (id, _attempt, job) => void Object.assign(attempts.get(id) ?? {}, { job }),
  });
  return {
    driver: daemon.driver,
    async crash() {
      isAlive = false;
      await daemon.crash();
    },
  };
}

function noteFacts(attempt: Attempt, facts: DriverFacts): void {
  if ("startedAt" in facts) attempt.startedAt = facts.startedAt;
  if (facts.kind === "ended") attempt.result = facts.end;
  if (facts.kind === "voided") attempt.result = "voided";
  if (facts.kind === "vanished") attempt.result = { cause: "lost", at: Date.now() };
}

export function resultOf(attempt: Attempt): Promise<RunEnd | "voided"> {
  return eventually(`${attempt.id} has ended`, () => attempt.result, patienceMs);
}

/** Waits until the start is reported and the script runs. */
export async function untilRunning(attempt: Attempt): Promise<void> {
  const isRunning = () => attempt.startedAt !== undefined && startsOf(attempt) > 0;
  await eventually(`${attempt.id} runs`, () => isRunning() || !!attempt.result, patienceMs);
  if (!isRunning()) throw new Error(`it did not run: ${JSON.stringify(attempt.result)}`);
}

export function release({ request }: Attempt, exitCode: number): void {
  writeFileSync(join(request.directory, "exit"), String(exitCode));
}

export function fileOf({ request }: Attempt, name: string): string {
  const path = join(request.directory, name);
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/** The log as a reader finds it while the attempt runs. */
export function liveStdoutOf(attempt: Attempt): string {
  const path = livePath(attempt.request.directory, logName("stdout"));
  return existsSync(path) ? readFileSync(path, "utf8") : fileOf(attempt, logName("stdout"));
}

export function startsOf(attempt: Attempt): number {
  return fileOf(attempt, "starts").length;
}

export function processesOf({ id }: Attempt): readonly number[] {
  return processesWith(`BLANKET_TASK_ID=${id}`);
}
