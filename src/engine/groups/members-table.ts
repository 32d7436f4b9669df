import { columnsOf, itemsOfMember } from "../../core/group/batch/layout.ts";
import { cellsIn, csvLine, withColumns } from "../../core/group/csv.ts";
import { inlineItems } from "../../core/group/inline-items.ts";
import type { Plan } from "../../core/group/plan.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { isFinal, ownState } from "../../core/task/state.ts";
import { currentRows, indexOf, missingMembers, type StepOf } from "./member-rows.ts";
import type { PlansDeps } from "./plans.ts";
import { readItems } from "./read-items.ts";

export interface End {
  readonly state: string;
  readonly result: Environment;
}

const noItems = inlineItems({ kind: "list", items: [] });

/**
 * The texts of `blanket.inputs/STEP.tsv` and `STEP.csv`: the index, state, item and result of each
 * member of an array that has ended. The second also has the columns of its row. A batch has a
 * line for each of its items.
 * @throws NODE_SYNCING, NODE_AWAY
 */
export async function membersTable(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
  ends: ReadonlyMap<number, End>,
): Promise<{ readonly tsv: string; readonly csv: string }> {
  const tally = of.group.decided.spec.progress?.tallies[of.number];
  const items = (tally && (await readItems(deps, of, plan))) ?? noItems;
  const isComplete = !tally || ends.size >= tally.succeeded + tally.failed + tally.cancelled;
  if (!isComplete && deps.replica.damaged.size === 0) throw missingMembers(deps.replica, of);
  const absent: End = { state: isComplete ? "SKIPPED" : "UNKNOWN", result: {} };
  const names = new Set<string>();
  for (const { result } of ends.values()) for (const name in result) names.add(name);
  const results = [...names].toSorted();
  const columns = columnsOf(items);
  const header = ["index", "state", "item"];
  const tsv = [tsvLine([...header, ...results])];
  const csv = [csvLine(withColumns(withColumns(header, columns, "row_"), results, "result_"))];
  for (let position = 0; position < items.count; position += 1) {
    const index = items.indexAt(position);
    const { state, result } = ends.get(index) ?? absent;
    const values = cellsIn(result, results);
    for (const { text, variables } of itemsOfMember(items.at(position))) {
      const own = [String(index), state, text];
      tsv.push(tsvLine([...own, ...values]));
      csv.push(csvLine([...own, ...cellsIn(variables, columns), ...values]));
    }
  }
  return { tsv: tsv.join(""), csv: csv.join("") };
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
