import type { Plan } from "../../core/group/plan.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { isFinal, ownState } from "../../core/task/state.ts";
import { lagging } from "./availability.ts";
import { currentRows, indexOf, type StepOf } from "./member-rows.ts";
import type { PlansDeps } from "./plans.ts";
import { readItems } from "./read-items.ts";

export interface End {
  readonly state: string;
  readonly result: Environment;
}

/**
 * The text of `blanket.inputs/STEP.tsv`: the index, state, item and result of each member of an
 * array that has ended.
 * @throws NODE_SYNCING, NODE_AWAY
 */
export async function membersTable(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
  ends: ReadonlyMap<number, End>,
): Promise<string> {
  const tally = of.group.decided.spec.progress?.tallies[of.number];
  const items = tally && (await readItems(deps, of, plan));
  const isComplete = !tally || ends.size >= tally.succeeded + tally.failed + tally.cancelled;
  if (!isComplete && deps.replica.damaged.size === 0)
    throw lagging(`all members of ${of.group.id}`);
  const absent: End = { state: isComplete ? "SKIPPED" : "UNKNOWN", result: {} };
  const names = new Set<string>();
  for (const { result } of ends.values()) for (const name in result) names.add(name);
  const columns = [...names].toSorted();
  const lines = Array.from({ length: items?.count ?? 0 }, (_, position) => {
    const index = items?.indexAt(position) ?? 0;
    const { state, result } = ends.get(index) ?? absent;
    const values = columns.map((name) => (Object.hasOwn(result, name) ? result[name] : "") ?? "");
    return tsvLine([String(index), state, items?.at(position).text ?? "", ...values]);
  });
  return tsvLine(["index", "state", "item", ...columns]) + lines.join("");
}

/** By index. `successes` has the results of the array's successful members. */
export async function endsOf(
  { replica }: PlansDeps,
  of: StepOf,
  successes: ReadonlyMap<number, Environment>,
): Promise<ReadonlyMap<number, End>> {
  const ends = new Map<number, End>();
  for (const [index, result] of successes) ends.set(index, { state: "SUCCESS", result });
  for (const row of currentRows(replica, of).filter((each) => !successes.has(indexOf(of, each)))) {
    const record = await replica.fetch(row.id);
    if (record === undefined || !isFinal(ownState(record))) continue;
    ends.set(indexOf(of, row), {
      state: ownState(record),
      result: finalOutcome(record)?.result ?? {},
    });
  }
  return ends;
}

const escapes: Readonly<Record<string, string>> = { "\t": "t", "\n": "n", "\r": "r", "\\": "\\" };

function tsvLine(cells: readonly string[]): string {
  const escaped = cells.map((cell) => cell.replaceAll(/[\t\n\r\\]/g, (one) => `\\${escapes[one]}`));
  return `${escaped.join("\t")}\n`;
}
