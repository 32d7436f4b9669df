import { limits } from "../../core/limits.ts";
import { firstPassing } from "../../core/sorted-list.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { triesUsed } from "../../core/task/preemption.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { requireDuring } from "../consensus/require.ts";
import { lacksOnlyRoom } from "../membership/could-run.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";

interface GrowMemoryDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly decisions: Decisions;
}

/**
 * Raises the memory limit of a task whose attempt ran out of memory, before that attempt's end is
 * decided. It does so once, even if recovery reports the end again.
 */
export async function growMemory(deps: GrowMemoryDeps, task: LiveTask, n: number): Promise<void> {
  await requireDuring(deps, task, n, (before) => {
    const isLast = triesUsed(task.working.decided.value) + 1 >= before.retry.attempts;
    const limit = before.resources?.["memory"];
    if (isLast || before.grownAfter === n || limit === undefined) return undefined;
    return { ...withMemory(before, grownLimit(deps, before, limit)), grownAfter: n };
  });
}

/** At most what the largest live node has, or the task would wait for ever. */
function grownLimit({ members }: GrowMemoryDeps, spec: TaskSpec, limit: number): number {
  const grown = Math.round((limit * (spec.retry.memoryPercent ?? 100)) / 100);
  function isTooMuch(bytes: number): boolean {
    const needs = needsOf(withMemory(spec, bytes));
    if (members.eligible(needs).length > 0) return false;
    return !members.all().some((seen) => lacksOnlyRoom(seen, needs));
  }
  const wanted = Math.min(grown, limits.memoryBytesMax);
  if (!isTooMuch(wanted)) return wanted;
  const megabytes = firstPassing(0, Math.ceil(wanted / 1e6), (count) => isTooMuch(count * 1e6)) - 1;
  return Math.max(limit, megabytes * 1e6);
}

function withMemory(spec: TaskSpec, memory: number): TaskSpec {
  return { ...spec, resources: { ...spec.resources, memory } };
}
