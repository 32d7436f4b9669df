import { limits } from "../../src/core/limits.ts";
import { isFinal, taskStates } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { calm } from "./faults/calm.ts";
import type { Machine } from "./host/machine.ts";
import { isBeyondRepair } from "./judge/copies.ts";
import { Finding } from "./judge/finding.ts";
import { restFault, unfinishedTask, type Rest } from "./judge/rest-rules.ts";
import { passTime } from "./turns.ts";
import type { RpcRequest } from "./users/client.ts";
import { rejoinLockedOut } from "./users/rotation.ts";
import type { ScheduleUsers } from "./users/schedules.ts";
import type { Users } from "./users/users.ts";
import type { World } from "./world.ts";

/** Virtual milliseconds within which all is at rest once faults are over (invariant I10). */
const restMs = 60_000;
const answerMs = 1_000;

/**
 * Ends all faults, and polls until nothing is left to wait for. `schedules` must end first, and the
 * time limit then starts again.
 */
export async function comeToRest(
  world: World,
  users: Users,
  isOver: () => boolean,
  schedules?: ScheduleUsers,
): Promise<void> {
  const { timeline, judge, trace } = world;
  calm(world);
  let end = timeline.now() + restMs;
  let wasTicking = schedules !== undefined;
  let fault: string | undefined;
  do {
    if (world.history.isRecovering) users.operator.recover();
    else users.operator.removeLost();
    users.operator.uncordonAll();
    const unrotated = rejoinLockedOut(world);
    // Most looks find a task that has not ended, and to see that takes short lists only.
    const open = await listed(world, users, isOver, "open");
    const ticking = schedules?.finish();
    if (wasTicking && ticking === undefined) end = Math.max(end, timeline.now() + restMs);
    wasTicking &&= ticking !== undefined;
    fault = unrotated ?? ticking ?? unrest(world, open, unfinishedTask);
    if (fault !== undefined) continue;
    const all = await listed(world, users, isOver, "all");
    fault = unrest(world, all, restFault) ?? openQuestion(world, users, all);
  } while (fault !== undefined && !isOver() && timeline.now() < end);
  if (fault === undefined) trace.count("", "came to rest");
  else judge.find(new Finding("liveness", `after ${restMs / 1_000} s without faults, ${fault}`));
}

type Lists = ReadonlyMap<Machine, readonly TaskView[]>;

const openStates = taskStates.filter((state) => !isFinal(state));

/** What every node answers within a moment when it is asked for these tasks. */
export async function listed(
  { machines, judge, timeline }: World,
  { client }: Users,
  isOver: () => boolean,
  which: "open" | "all",
): Promise<Lists> {
  const filter = which === "open" ? { states: openStates, members: true } : { members: true };
  const lists = new Map<Machine, readonly TaskView[]>();
  const page = { limit: 10_000, offset: 0, newestFirst: false };
  for (const machine of machines) {
    client.ask(
      machine,
      ["list", which],
      (control) => control.list(filter, page),
      (tasks, question) => {
        lists.set(machine, tasks);
        for (const task of tasks) judge.told(question, task);
      },
    );
  }
  await passTime(timeline, timeline.now() + answerMs, isOver);
  return lists;
}

function unrest(
  world: World,
  lists: Lists,
  faultOf: (rest: Rest) => string | undefined,
): string | undefined {
  const { machines, judge } = world;
  const silent = machines.find((machine) => !lists.has(machine));
  if (silent !== undefined) return `${silent.name} does not list its tasks`;
  return faultOf({ cluster: world, tasks: judge.tasks, decidedRuns: judge.decidedRuns(), lists });
}

/**
 * `recover` waits for its whole time limit if damage keeps a record from being settled (I33). The
 * operator repeats it, so one is then always in progress.
 */
function awaitsDamage(world: World, { verb, askedAt }: RpcRequest): boolean {
  if (verb !== "recover" || world.timeline.now() - askedAt > 2 * limits.removalWaitMsMax)
    return false;
  const ids = world.machines.flatMap(({ disk }) =>
    disk()
      .rows("task")
      .map(([id]) => id),
  );
  return ids.some((id) => isBeyondRepair(world, id));
}

/** Only who waits for the end of a task that has none yet may wait on. */
function openQuestion(world: World, { client }: Users, lists: Lists): string | undefined {
  const ended = new Set(
    [...lists.values()]
      .flatMap((tasks) => tasks.filter((task) => isFinal(task.state)))
      .map((task) => task.id),
  );
  const question = client
    .unanswered()
    .filter((each) => !awaitsDamage(world, each))
    .find(({ verb, about }) => verb !== "wait" || ended.has(about));
  return (
    question && `${question.machine.name} has not answered: ${question.verb} ${question.about}`
  );
}
