import type { Machine } from "../host/machine.ts";
import type { Trace } from "../trace.ts";
import type { TaskBook } from "./task-facts.ts";

/** The accepted tasks of a contest (users/contest.ts), and the machines that can run them. */
export interface Contestants {
  readonly machines: readonly Machine[];
  /** Each needs half of a machine. */
  readonly small: string[];
  /** Those of them that are not preemptible, and fit beside any other. */
  readonly stream: string[];
  /** It needs a whole machine. */
  large?: string;
}

/** Longer than nodes wait for a planned node that does not claim. */
export const idleMsMax = 3_000;

/**
 * Checks I51 and I52 from the real starts and ends alone. Call the result often, with the virtual
 * time. `dueAt` must come before the keeping node may be chosen again.
 */
export function createPlacementRule(
  tasks: TaskBook,
  trace: Trace,
  contestants: Contestants,
  dueAt: number,
): (now: number) => string | undefined {
  const { machines, small, stream } = contestants;
  /** Since when each machine has had room for a task that waits. */
  const idleSince = new Map<Machine, number>();
  /** The first machine that stays idle is taken to keep its room. */
  let keeping: Machine | undefined;
  let hasLargeStarted = false;

  function hasRoom(machine: Machine): boolean {
    const runsHere = (id: string): boolean =>
      tasks.of(id).runs.some((run) => run.machine === machine && run.end === undefined);
    const { large } = contestants;
    return small.filter(runsHere).length < 2 && !(large !== undefined && runsHere(large));
  }

  function idleFault(machine: Machine, now: number): string | undefined {
    const waiting = stream.find((id) => !hasStarted(tasks, id));
    if (waiting === undefined || !hasRoom(machine)) {
      idleSince.delete(machine);
      return undefined;
    }
    const since = idleSince.get(machine) ?? now;
    idleSince.set(machine, since);
    if (now - since <= idleMsMax) return undefined;
    const fault = `${waiting} waits, although it fits on ${machine.name}`;
    if (hasLargeStarted) return `${fault} and no larger task waits (I51)`;
    if (keeping === undefined && machines.length > 1)
      trace.count(machine.name, "one of several nodes keeps room");
    keeping ??= machine;
    return keeping === machine ? undefined : `${fault} and ${keeping.name} has kept room (I51)`;
  }

  return (now) => {
    const { large } = contestants;
    if (!hasLargeStarted && hasStarted(tasks, large)) {
      hasLargeStarted = true;
      idleSince.clear();
      if (keeping !== undefined) trace.count("", "large task starts despite a stream");
    }
    if (!hasLargeStarted && now > dueAt)
      return `small tasks keep ${large ?? "the large task"} from starting (I52)`;
    return machines.map((machine) => idleFault(machine, now)).find((fault) => fault !== undefined);
  };
}

export function hasStarted(tasks: TaskBook, id: string | undefined): boolean {
  return id !== undefined && tasks.of(id).runs.length > 0;
}
