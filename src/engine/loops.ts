import type { TaskId } from "../core/ids.ts";
import type { Progress } from "../core/task/to-view.ts";
import type { EngineContext } from "./context.ts";
import { takeTask } from "./dispatch/claimer.ts";
import { createSettler, type Settler } from "./dispatch/complete.ts";
import { createPicker, type Picker } from "./dispatch/picker.ts";
import { createRuns, type Runs } from "./execution/runs.ts";
import { createIntervention, type Intervention } from "./tasks/task-actions.ts";

/** The loops that hand tasks to each other. */
export interface Loops {
  readonly picker: Picker;
  readonly runs: Runs;
  readonly settler: Settler;
  readonly intervention: Intervention;
}

/** Picking starts runs, ends of runs are settled, and settling frees workers for the next pick. */
export function createLoops(
  context: EngineContext,
  progressed: (id: TaskId, progress: Progress) => void,
): Loops {
  const runs = createRuns(context, {
    over: (id, attempt, end) => settler.ended(id, attempt, end),
    unstarted: (id, attempt) => settler.unstarted(id, attempt),
    incomplete: (id, attempt) => settler.incomplete(id, attempt),
    progressed,
  });
  const claimer = { context, runs, picker: () => picker, undecided: new Map<TaskId, number>() };
  const picker = createPicker(context, {
    take: (task, worker) => takeTask(claimer, task, worker),
    expire: (task) => intervention.expire(task),
  });
  const settler = createSettler(context, runs, picker);
  const intervention = createIntervention(context, picker, runs);
  return { picker, runs, settler, intervention };
}
