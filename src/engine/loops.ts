import type { TaskId } from "../core/ids.ts";
import type { Progress } from "../core/task/to-view.ts";
import type { EngineContext } from "./context.ts";
import { takeTask } from "./dispatch/claimer.ts";
import { createCompleter, type Completer } from "./dispatch/complete.ts";
import { createPicker, type Picker } from "./dispatch/picker.ts";
import { createRuns, type Runs } from "./execution/runs.ts";
import { createTaskActions, type TaskActions } from "./tasks/task-actions.ts";

/** The loops that hand tasks to each other. */
export interface Loops {
  readonly picker: Picker;
  readonly runs: Runs;
  readonly completer: Completer;
  readonly taskActions: TaskActions;
}

/** Picking starts runs, ends of runs are settled, and settling frees workers for the next pick. */
export function createLoops(
  context: EngineContext,
  progressed: (id: TaskId, progress: Progress) => void,
): Loops {
  const runs = createRuns(context, {
    over: (id, attempt, end) => completer.ended(id, attempt, end),
    unstarted: (id, attempt) => completer.unstarted(id, attempt),
    incomplete: (id, attempt) => completer.incomplete(id, attempt),
    progressed,
  });
  const claimer = { context, runs, picker: () => picker, undecided: new Map<TaskId, number>() };
  const picker = createPicker(context, {
    take: (task, worker) => takeTask(claimer, task, worker),
    expire: (task) => taskActions.expire(task),
  });
  const completer = createCompleter(context, runs, picker);
  const taskActions = createTaskActions(context, picker, runs);
  return { picker, runs, completer, taskActions };
}
