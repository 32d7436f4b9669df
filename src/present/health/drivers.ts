import { installAdvice, personRuntime } from "../../core/driver/accounts.ts";
import { isBatchDriver, tableOf } from "../../core/driver/choice.ts";
import type { Finding } from "../../core/health/finding.ts";
import { shortIdDigits } from "../../core/ids.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../count.ts";
import { driversText } from "../drivers.ts";
import { findingOn } from "./finding.ts";

/** Whether `driverFindings` needs the tasks that have not started. */
export function mayHoldTasks({ drivers = [] }: NodeView): boolean {
  return drivers.some(({ name, problem, jobs }) => problem ?? (isBatchDriver(name) && jobs?.used));
}

export function driverFindings(node: NodeView, unstarted: readonly TaskView[]): readonly Finding[] {
  const { name, drivers } = node;
  if (drivers === undefined) return [];
  const finding = findingOn("node", name);
  const problems = drivers.flatMap(({ name: driver, problem }) => {
    if (problem === undefined) return [];
    // Many machines have Docker's client, and never run a container task.
    const isUnused =
      tableOf(driver) === "container" && !unstarted.some((task) => task.driver === driver);
    const text = `${name} cannot use the driver ${driver}: ${problem}`;
    return finding(isUnused ? "note" : "bad", "drivers", text);
  });
  const [first, ...more] = unstarted.filter(
    (task) => task.node === name && task.job?.state === "stalled",
  );
  if (first !== undefined) {
    const id = first.id.slice(0, shortIdDigits);
    const others = more.length === 0 ? "" : ` and ${counted(more.length, "other task")}`;
    const text = `the task ${id}${others} cannot start: ${first.reason}`;
    problems.push(finding("bad", "drivers", text, `blanket why ${id}`));
  }
  return problems.length > 0
    ? problems
    : [finding("ok", "drivers", `${name}: ${driversText(node)}`)];
}

/** For a cluster with accounts. Only a note, because many use no containers. */
export function personImageFindings(live: readonly NodeView[]): readonly Finding[] {
  if (live.some(({ drivers }) => drivers?.some(({ name }) => name === personRuntime))) return [];
  const text = `no live node can run a person's --image; ${installAdvice}`;
  return [findingOn("cluster")("note", "drivers", text)];
}
