import { causeOf } from "../task/causes.ts";
import type { TaskState } from "../task/state.ts";
import type { TaskView } from "../task/task-view.ts";
import type { ItemRun, ReportedItem } from "./report.ts";
import { stateOfCode } from "./states.ts";

/** An item of a pack as if it were a task. */
export function itemView(
  { pack: _pack, ...task }: TaskView,
  { index, text, row, run }: ReportedItem,
  state: TaskState,
): TaskView {
  const own: Partial<ItemRun> = stateOfCode(run?.code ?? "") === state ? { ...run } : {};
  const isOfPack = own.code === undefined && state !== "SKIPPED";
  const reason = isOfPack ? task.reason : own.reason;
  const cause = causeOf(isOfPack ? task : { ...own, state });
  return {
    ...task,
    index,
    item: text,
    defaultEnv: { ...task.defaultEnv, ...row },
    state,
    reason: reason ?? null,
    cause: reason ? cause : null,
    exitCode: state === "SUCCESS" ? 0 : (own.exitCode ?? null),
    signal: own.signal ?? null,
    result: own.result ?? null,
    ...(run ? { attempt: run.attempt } : { attempt: 0, startedAt: null }),
  };
}
