import { isClaimedBy } from "../../core/register/value.ts";
import { longestStopMs } from "../../core/stop/grace.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { TaskActions } from "./task-actions.ts";

interface EndRunsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly taskActions: TaskActions;
}

/**
 * Extra wait after the kill grace period. It is bounded so that a hung keeper cannot hang the node.
 */
const afterGraceMs = 5_000;

/** Cancels all tasks that this node has claimed, including those that are about to start. */
export async function endRuns(deps: EndRunsDeps): Promise<void> {
  const { runs, taskActions } = deps;
  const { clock, log } = deps.ports;
  const claimed = [...deps.replica.liveTasks()].filter((task) => isClaimedHere(deps, task));
  const graceMs = Math.max(0, ...runs.all().map(({ journal }) => journal.killGraceMs));
  const timeout = Promise.withResolvers<void>();
  const cancel = clock.after(longestStopMs(graceMs) + afterGraceMs, timeout.resolve);
  await Promise.race([
    Promise.allSettled(claimed.map(({ id }) => taskActions.cancel(id))),
    timeout.promise,
  ]);
  cancel();
  const tasks = runs.all().map(({ id }) => id);
  if (tasks.length > 0)
    log.warn("tasks did not stop in time; they will be stopped when the node next starts", {
      tasks,
    });
}

function isClaimedHere({ options }: EndRunsDeps, { working }: LiveTask): boolean {
  return isClaimedBy(working.decided.value, options.nodeId);
}
