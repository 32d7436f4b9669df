import { isClaimedBy } from "../../core/register/value.ts";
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

/** How long past their grace tasks are waited for: a keeper that hangs must not hang the node. */
const afterGraceMs = 5_000;

/** Those that are being claimed just now included: they would start a moment later. */
export async function endRuns(deps: EndRunsDeps): Promise<void> {
  const { runs, taskActions } = deps;
  const { clock, log } = deps.ports;
  const claimed = [...deps.replica.liveTasks()].filter((task) => isClaimedHere(deps, task));
  const graceMs = Math.max(0, ...runs.all().map(({ journal }) => journal.killGraceMs));
  const timeIsUp = Promise.withResolvers<void>();
  const cancel = clock.after(graceMs + afterGraceMs, timeIsUp.resolve);
  await Promise.race([
    Promise.allSettled(claimed.map(({ id }) => taskActions.cancel(id))),
    timeIsUp.promise,
  ]);
  cancel();
  const tasks = runs.all().map(({ id }) => id);
  if (tasks.length > 0) log.warn("tasks did not end in time; the next start ends them", { tasks });
}

function isClaimedHere({ options }: EndRunsDeps, { working }: LiveTask): boolean {
  return isClaimedBy(working.decided.value, options.nodeId);
}
