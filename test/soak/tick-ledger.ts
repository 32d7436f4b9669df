import type { ScheduleView, SkippedView } from "../../src/core/schedule/view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { listSince, read, type Api } from "./api.ts";
import type { Starts } from "./start-log.ts";
import { describeLost, judgeRun, openMsMax, type Expected } from "./verdict.ts";
import type { ScheduleJob } from "./workload.ts";

/** Tracks each tick of one schedule until its run has ended at every node, or it was skipped. */
export interface TickLedger {
  createSchedule(node: Api): Promise<void>;
  audit(nodes: readonly Api[], now: number): Promise<void>;
  counts(): TickCounts;
}

export interface TickCounts {
  readonly name: string;
  /** The ticks that were due at the last audit. */
  readonly due: number;
  readonly succeeded: number;
  /** The reason of each skipped tick. */
  readonly skipped: readonly string[];
  /** Includes the ticks that are not due yet. */
  readonly open: number;
  readonly problems: readonly string[];
}

/** In Unix milliseconds. Both ends are inclusive. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

/** A schedule that skips every tick for this long has stopped, whatever reason it gives. */
const skippingMsMax = 180_000;

export function createTickLedger(
  job: ScheduleJob,
  period: Period,
  readStarts: () => Starts,
): TickLedger {
  const { name } = job;
  const everyMs = job.everySeconds * 1_000;
  // Computed here, because a schedule that has stopped would not report the ticks that it lacks.
  const ticks: number[] = [];
  for (let at = Math.ceil(period.from / everyMs) * everyMs; at <= period.to; at += everyMs) {
    ticks.push(at);
  }
  const open = new Set(ticks);
  const skipped = new Map<number, string>();
  const problems: string[] = [];
  let due = 0;
  let succeeded = 0;

  function fail(tick: number, problem: string): void {
    problems.push(`tick ${timeText(tick)} of ${name} ${problem}`);
    open.delete(tick);
  }

  function noteSkipped(tick: number, { reason }: SkippedView): void {
    if (job.overlap === "queue") return fail(tick, `was skipped against its policies: ${reason}`);
    open.delete(tick);
    skipped.set(tick, reason);
    let first = tick;
    while (skipped.has(first - everyMs)) first -= everyMs;
    if (tick - first >= skippingMsMax) fail(tick, `follows only skips since ${timeText(first)}`);
  }

  /** `runs` has each node's runs of the tick. */
  function noteRuns(tick: number, runs: readonly TaskView[][], starts: Starts, now: number): void {
    const ids = [...new Set(runs.flat().map(({ id }) => id))];
    if (ids.length > 1) return fail(tick, `has several runs: ${ids.join(", ")}`);
    const views = runs.map(([run]) => run);
    const verdict = judgeRun(views, expectedOf(job, tick, ids[0]), starts);
    if (verdict.kind === "failed") return fail(tick, verdict.problem);
    if (verdict.kind === "succeeded") {
      succeeded += 1;
      open.delete(tick);
    } else if (now - tick >= openMsMax) fail(tick, describeLost(views));
  }

  return {
    async createSchedule(node) {
      const answer = await node.request("PUT", `/schedule/${name}`, definitionOf(job, period));
      if (answer.status !== 201) throw new Error(`schedule ${name}: ${await answer.text()}`);
    },
    async audit(nodes, now) {
      due = ticks.filter((tick) => tick <= now).length;
      const asked = [...open].filter((tick) => tick <= now);
      const [oldest] = asked;
      if (oldest === undefined) return;
      const schedule = await read<ScheduleView>(nodes[0] as Api, `/schedule/${name}`);
      const filter = `schedule=${name}`;
      const lists = await Promise.all(nodes.map((node) => listSince(node, oldest, filter)));
      const starts = readStarts();
      for (const tick of asked) {
        const runs = lists.map((list) => list.filter((run) => isRunOf(run, tick)));
        const skip = schedule.skipped.find((entry) => covers(entry, tick));
        if (skip !== undefined && runs.flat().length === 0) noteSkipped(tick, skip);
        else noteRuns(tick, runs, starts, now);
      }
    },
    counts() {
      return { name, due, succeeded, skipped: [...skipped.values()], open: open.size, problems };
    },
  };
}

function definitionOf({ everySeconds, type, overlap }: ScheduleJob, { from, to }: Period) {
  return {
    when: `*/${everySeconds} * * * * *`,
    task: { type },
    overlap,
    catchUp: overlap === "queue" ? "all" : "latest",
    startAt: new Date(from).toISOString(),
    endAt: new Date(to).toISOString(),
    // More than an hour's runs, so that none is deleted before it is audited.
    keepRuns: 1_000,
  };
}

function expectedOf({ name, members }: ScheduleJob, tick: number, id = ""): Expected {
  if (members === undefined) return { total: undefined, lines: [`${name} ${timeText(tick)}`] };
  return { total: 1, lines: members.map((member) => `${id} ${member}`) };
}

function isRunOf({ scheduledAt }: TaskView, tick: number): boolean {
  return scheduledAt !== null && Date.parse(scheduledAt) === tick;
}

function covers({ from, to }: SkippedView, tick: number): boolean {
  return Date.parse(from) <= tick && tick <= Date.parse(to);
}

/** As in `BLANKET_SCHEDULED_AT`. */
function timeText(tick: number): string {
  return new Date(tick).toISOString().replace(".000Z", "Z");
}
