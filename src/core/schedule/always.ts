// When an `@always` schedule starts its next run. @see docs/protocol.md#always

import { type Backoff, backoffMs } from "../backoff.ts";
import { isService } from "../spec/kinds.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { Instance, Outbox, RunNumber, Schedule } from "./schedule.ts";

const restartBackoff: Backoff = { first: 1_000, max: 300_000 };
/** A run that lasted this long resets the delay. */
const steadyAfterMs = 60_000;

/** True even if the schedule has since been changed or removed. */
export function isAlwaysRun(spec: TaskSpec): boolean {
  return spec.schedule !== undefined && isService(spec);
}

/** After a user's change, the runs continue, and everything else starts without a delay. */
export function withoutDelays(instances: readonly Instance[], now: number): readonly Instance[] {
  const running = instances.filter(({ run }) => run !== undefined);
  return [
    ...running.map((each) => Object.assign({}, each, { waits: 0 })),
    { waits: 0, dueAt: now },
  ];
}

/** Begins the delay of each instance whose run has ended. `lastedMs` is undefined until then. */
export function withEnds(
  instances: readonly Instance[],
  now: number,
  lastedMs: (run: RunNumber) => number | undefined,
): readonly Instance[] {
  return instances.map((instance) => {
    const { run, ...rest } = instance;
    const ms = run && lastedMs(run);
    if (ms === undefined) return instance;
    const waits = ms >= steadyAfterMs ? 0 : instance.waits;
    return { ...rest, waits: waits + 1, dueAt: now + backoffMs(restartBackoff, waits) };
  });
}

/** The rest of an instance's delay; Infinity while it has a run. */
export function restartInMs({ dueAt }: Instance, now: number): number {
  if (dueAt === undefined) return Infinity;
  // No delay is that long, so it was set by a clock that was ahead.
  return dueAt - now > 2 * restartBackoff.max ? 0 : Math.max(0, dueAt - now);
}

/** The times of the restarts that lie ahead, soonest first. */
export function restartTimes({ instances = [] }: Schedule, now: number): readonly number[] {
  const times = instances.flatMap(({ dueAt = 0 }) => (dueAt > now ? dueAt : []));
  return [...new Set(times)].toSorted((a, b) => a - b);
}

/** Whether two runs could be on one node. Undefined stands for a run that is not pinned. */
export function mayShareNode(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}

/** Replaces the instances that are due with those of the new runs, which inherit their `waits`. */
export function withStarts(
  instances: readonly Instance[],
  now: number,
  outbox: Outbox | undefined,
): readonly Instance[] {
  const due = instances.filter((each) => restartInMs(each, now) === 0);
  const kept = instances.filter((each) => !due.includes(each));
  if (outbox === undefined) return kept;
  const { origin, boot, runs } = outbox;
  const started = runs.map(({ seq, node }) => ({
    ...(node !== undefined && { node }),
    waits: Math.max(0, ...due.flatMap((each) => (mayShareNode(each.node, node) ? each.waits : []))),
    run: { origin, boot, seq },
  }));
  return [...kept, ...started];
}
