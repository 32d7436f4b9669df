import type { TokenWork } from "../../../core/access/token-view.ts";
import { BlanketError } from "../../../core/errors.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { isFinal, ownState } from "../../../core/task/state.ts";
import type { ScheduleControl } from "../../../ports/control/schedules.ts";
import type { NamedIndex } from "../../replica/named-index.ts";
import type { Replica } from "../../replica/replica.ts";
import type { TaskActions } from "../../tasks/task-actions.ts";

export interface TokenWorkDeps {
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly taskActions: TaskActions;
  readonly scheduleApi: ScheduleControl;
}

const listedMax = 100;
/** A cancellation waits for its command to end. */
const stopsAtOnce = 64;

/** The work that these tokens made or changed. With `stoppedBy`, it is also stopped. */
export async function tokenWork(
  deps: TokenWorkDeps,
  names: ReadonlySet<string>,
  stoppedBy: string | undefined,
): Promise<TokenWork> {
  const schedules = deps.named
    .all("schedule")
    .filter(({ value }) =>
      [value.updatedBy, ...(value.changedBy ?? [])].some((by) => names.has(by)),
    )
    .map((schedule) => schedule.name);
  // The schedules go first, so that no tick starts a task after the tasks were listed.
  const unpaused =
    stoppedBy === undefined
      ? []
      : await failuresOf(schedules, (each) =>
          deps.scheduleApi.editSchedule(
            each,
            async (definition) => ({ definition, paused: true, dropsQueue: true }),
            stoppedBy,
          ),
        );
  const tasks = [...deps.replica.liveTasks()]
    .map(({ working }) => working)
    .filter((task) => !isFinal(ownState(task)) && isWorkOf(task.decided.spec, names, schedules))
    .toSorted((a, b) => a.createdAt - b.createdAt)
    .map(({ id }) => id);
  // Newest first, so that a dependent does not start when its dependency is cancelled.
  const uncancelled = await failuresOf(stoppedBy === undefined ? [] : tasks.toReversed(), (id) =>
    deps.taskActions.cancel(id).catch(async (error: unknown) => {
      const record = await deps.replica.fetch(id);
      if (record !== undefined && !isFinal(ownState(record))) throw error;
    }),
  );
  return {
    schedules,
    tasks: tasks.slice(0, listedMax),
    taskCount: tasks.length,
    unstopped: [...unpaused, ...uncancelled].slice(0, listedMax),
  };
}

/** A group stands for its members. A cleanup must run even if its task is cancelled. */
function isWorkOf(
  spec: TaskSpec,
  names: ReadonlySet<string>,
  schedules: readonly string[],
): boolean {
  if (spec.cleanupOf !== undefined) return false;
  if (spec.changedBy?.some((by) => names.has(by))) return true;
  if (spec.member !== undefined) return false;
  return names.has(spec.submittedBy) || schedules.includes(spec.schedule?.name ?? "");
}

/** The token is revoked by now, so one failure must not hide the rest of the answer. */
async function failuresOf<Name extends string>(
  names: readonly Name[],
  stop: (name: Name) => Promise<unknown>,
): Promise<TokenWork["unstopped"]> {
  const failures = await mapConcurrent(names, stopsAtOnce, (name) =>
    stop(name).then(
      () => [],
      (error: unknown) => {
        if (!(error instanceof BlanketError)) throw error;
        return [{ name, reason: error.message }];
      },
    ),
  );
  return failures.flat();
}
