import { setTimeout as pause } from "node:timers/promises";

import { expect } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { backsOff } from "../back-off.ts";
import type { TestNode } from "../node.ts";
import type { View } from "./views.ts";
import { kinds, type Sighting, type Witness } from "./witness.ts";

/** Submissions that are under way at one node at a time. */
const atOnce = 4;
/** Between two tries to reach a node. */
const awayMs = 500;
/** So long that they still run whatever happens next. */
const longSeconds = 25;

/**
 * Submits tasks of all kinds, spread over the nodes and over some time, until that many are
 * accepted; the first `long` of them are long. Gives their ids.
 */
export async function submitMany(
  nodes: readonly TestNode[],
  count: number,
  long = 0,
  overMs = 0,
): Promise<readonly string[]> {
  const everyMs = (overMs * nodes.length * atOnce) / count;
  const accepted: string[] = [];
  let next = 0;
  const submitAt = async (node: TestNode) => {
    while (accepted.length < count) {
      const number = next++;
      const environment = number < long ? { RUNS_FOR: longSeconds } : {};
      const type = kinds[number % kinds.length];
      const answer = await node.request("POST", "/task/", { type, environment }).catch(() => {});
      if (answer === undefined) {
        // Its node is away, or was lost while it answered.
        await pause(awayMs);
        continue;
      }
      if (await backsOff(answer)) continue;
      // 503: too few nodes have answered in time. It may run all the same, and is looked at, too.
      expect([201, 503]).toContain(answer.status);
      if (answer.status === 201) accepted.push(((await answer.json()) as TaskView).id);
      if (everyMs > 0) await pause(everyMs);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, () => nodes.map(submitAt)).flat());
  return accepted;
}

/** Whether it is one of the long ones of `submitMany`. */
export function isLong({ defaultEnv }: TaskView): boolean {
  return Number(defaultEnv["RUNS_FOR"]) === longSeconds;
}

/** How many tasks were started how often, and how many that were accepted are not known. */
export function tally(accepted: readonly string[], view: View, witness: Witness): string {
  const seen = witness.read();
  const unsafe: Record<number, number> = {};
  const safe: Record<number, number> = {};
  for (const { id, onLost } of view.values()) {
    const starts = (seen.get(id) ?? []).filter(({ what }) => what === "start").length;
    const tasks = onLost === "rerun" ? safe : unsafe;
    tasks[starts] = (tasks[starts] ?? 0) + 1;
  }
  const lost = accepted.filter((id) => !view.has(id)).length;
  const histogram = JSON.stringify({ unsafe, safe });
  return `tasks by starts: ${histogram}, lost 201s: ${lost} of ${accepted.length}`;
}

/** What may have kept tasks from their end, beside faults that they have to outlive. */
interface Excuses {
  /** How tasks ended that nobody else saw may be lost. */
  readonly areKeepersLost?: boolean;
  /** Tasks whose commands were killed. */
  readonly killed?: ReadonlySet<string>;
}

/**
 * Holds what the nodes tell of all tasks, which have ended, against what these did: also of those
 * that were not `accepted`, since an answer may have been lost.
 *
 * A node that dies may have abandoned a task that its voters have to take for accepted. Where that
 * is safe to run again they run it, and forget it once the node is back.
 */
export function expectPromisesKept(
  accepted: readonly string[],
  view: View,
  witness: Witness,
  excuses: Excuses = {},
): void {
  const seen = witness.read();
  const ran = [...seen].filter(([, [first]]) => first?.kind !== "rerun").map(([id]) => id);
  const forgotten = [...new Set([...accepted, ...ran])].filter((id) => !view.has(id));
  const broken = [...view.values()].flatMap((task) => {
    const sightings = seen.get(task.id) ?? [];
    const what = faultOf(task, sightings, excuses);
    return what === undefined ? [] : [{ what, task, sightings }];
  });
  expect({ forgotten, broken }).toEqual({ forgotten: [], broken: [] });
}

function faultOf(
  task: TaskView,
  sightings: readonly Sighting[],
  excuses: Excuses,
): string | undefined {
  const count = (wanted: Sighting["what"]) =>
    sightings.filter(({ what }) => what === wanted).length;
  if (count("overlap") > 0) return "two attempts ran at one time";
  if (task.onLost !== "rerun" && count("start") > 1) return "it was started twice";
  if (task.state === "SUCCESS") return count("end") > 0 ? undefined : "it never came to its end";
  const isInterrupted = count("start") === 1 && count("end") === 0;
  return endFault(task, isInterrupted, excuses);
}

/** Of a task that did not succeed. */
function endFault(
  { id, state, onLost }: TaskView,
  isInterrupted: boolean,
  { areKeepersLost = false, killed }: Excuses,
): string | undefined {
  if (state === "ERROR" && killed?.has(id) === true) return undefined;
  if (onLost === "rerun") return "it was not run again";
  if (onLost === "skip") return state === "SKIPPED" ? undefined : "it was not skipped";
  return state === "LOST" && (areKeepersLost || isInterrupted)
    ? undefined
    : "it neither succeeded nor was lost";
}
