// Follows the runs of a schedule for `forward`.

import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { formatDuration } from "../../core/duration.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { sharesNoPort } from "../../core/rights/shared-ports.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";
import { probePort } from "./forward-port.ts";

const pollMs = 500;
const states = taskStates.filter((state) => !isFinal(state));

/** The unended runs, newest first, with those that are running at the front. */
async function runsOf(client: Client, schedule: string): Promise<readonly TaskView[]> {
  const runs = await client.tasks({ schedule, states, reverseSort: true });
  return runs.toSorted((a, b) => Number(b.state === "RUNNING") - Number(a.state === "RUNNING"));
}

/** Why no run is on its way, if that is so. @throws SCHEDULE_UNKNOWN, TRANSITION_ILLEGAL */
async function whyPaused(client: Client, name: string): Promise<BlanketError | undefined> {
  const schedule = await client.schedule(name).catch(undefinedIf("SCHEDULE_UNKNOWN"));
  if (schedule === undefined) {
    const message = `the schedule ${name} was removed, so its port is closed.`;
    throw new BlanketError("SCHEDULE_UNKNOWN", message, { name });
  }
  if (schedule.state === "FINISHED") {
    const message = `the schedule ${name} has finished, so its port is closed.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { name, isOver: true });
  }
  if (!schedule.paused) return undefined;
  const message = `the schedule ${name} is paused and has no run; \`blanket schedule resume ${name}\` starts it again.`;
  return new BlanketError("TRANSITION_ILLEGAL", message, { name });
}

/** Waits until a run of the schedule is running. @throws as `whyPaused` does, also for a pause */
export async function firstRun(client: Client, schedule: ScheduleView): Promise<TaskView> {
  const { name, owner } = schedule;
  for (let isFirst = true; ; isFirst = false) {
    const [run] = await runsOf(client, name);
    if (run?.state === "RUNNING") return run;
    // Do not wait for a run that would refuse this caller.
    if (run?.private && run.ports.length === 0)
      throw sharesNoPort(`the schedule ${name}`, { owner, private: true });
    const paused = run ? undefined : await whyPaused(client, name);
    if (paused) throw paused;
    if (isFirst) say(harmless(waitingText(name, run, schedule)));
    await sleep(pollMs);
  }
}

function waitingText(name: string, run: TaskView | undefined, schedule?: ScheduleView): string {
  const why = run?.reason ?? schedule?.reason;
  const due = run === undefined && schedule?.next[0] ? `, which is due at ${schedule.next[0]}` : "";
  return `blanket: waiting for the next run of ${name}${due}${why ? ` (${why})` : ""}.`;
}

export interface Follower {
  /** The notice for a run whose server has not started. */
  readonly notListening: string;
  /** The run that connections try first. */
  id(): string;
  /** Moves on if that run has ended. @throws if the schedule will have no more runs */
  check(): Promise<void>;
  /**
   * Waits until some run listens on the port, and makes it the current one.
   * @throws STREAM_REFUSED at the deadline, TRANSITION_ILLEGAL while the schedule is paused
   */
  untilListening(deadline: number, signal: AbortSignal): Promise<void>;
}

/** `tell` gets each thing that it waits for, again and again. */
export function followSchedule(
  client: Client,
  { name, first, port }: { readonly name: string; readonly first: string; readonly port: string },
  tell: (text: string) => void,
): Follower {
  const notListening = `blanket: waiting for ${name} to listen on its port ${port}.`;
  let id = first;
  /** All waiting connections share one search, because each probe is a line in the audit log. */
  let search: Promise<boolean> | undefined;

  function moveTo(run: TaskView): void {
    if (run.id !== id) say(`blanket: following ${name} to its run ${shortId(run.id)}.`);
    ({ id } = run);
  }
  async function findListener(): Promise<boolean> {
    await sleep(pollMs);
    const runs = await runsOf(client, name);
    const paused = runs.length === 0 ? await whyPaused(client, name) : undefined;
    if (paused) throw paused;
    const running = runs.filter(({ state }) => state === "RUNNING");
    for (const run of running) {
      const answer = await probePort(client, run.id, port).catch(undefinedIf("TASK_UNKNOWN"));
      if (answer?.exitCode !== 0) continue;
      moveTo(run);
      return true;
    }
    tell(running.length > 0 ? notListening : waitingText(name, undefined));
    return false;
  }

  return {
    notListening,
    id: () => id,
    async check() {
      const runs = await runsOf(client, name);
      if (runs.some((run) => run.id === id && run.state === "RUNNING")) return;
      const [next] = runs;
      if (next?.state === "RUNNING") return moveTo(next);
      const paused = next ? undefined : await whyPaused(client, name);
      tell(paused ? `blanket: ${paused.message}` : waitingText(name, undefined));
    },
    async untilListening(deadline, signal) {
      while (performance.now() < deadline) {
        signal.throwIfAborted();
        search ??= findListener().finally(() => (search = undefined));
        if (await search) return;
      }
      const message = `dropped a connection, because no run of ${name} listened on its port ${port} within ${formatDuration(limits.forwardWaitMsMax)}; see \`blanket schedule show ${name}\`.`;
      throw new BlanketError("STREAM_REFUSED", message);
    },
  };
}
