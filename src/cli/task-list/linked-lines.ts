// Submits the lines of `submit --from` that depend on each other, in as many requests as they need.

import type { Client } from "../../client/client.ts";
import type { ListOutcome } from "../../client/submit-list.ts";
import type { NewTask } from "../../client/submit.ts";
import {
  dependencyFields,
  dependencyRefused,
  listItemOf,
  outsideError,
  planList,
  referencesOf,
  type ListItem,
  type ListPlan,
} from "../../core/input/task-list.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { findDependency } from "../../core/spec/dependency.ts";

export interface Line {
  /** Such as `tasks.jsonl:4`. */
  readonly place: string;
  readonly task: NewTask;
  readonly bytes: number;
}

/** A line that was sent before. `id` is undefined if it was refused. */
export interface SentLine extends ListItem {
  readonly id: string | undefined;
}

export interface LinkedLines {
  /** Requests in dependency order. */
  readonly batches: readonly (readonly Line[])[];
  /** Sends the next batch, and returns an outcome for each of its lines. */
  send(batch: readonly Line[]): Promise<readonly ListOutcome[]>;
}

/** An id in JSON, which may replace a shorter reference. */
const idBytes = 38;

/**
 * Checks all references before anything is sent, because the node sees only one request at a time.
 * @throws TASK_UNKNOWN, ID_AMBIGUOUS, or FIELD_INVALID for a cycle
 */
export async function linkLines(
  client: Client,
  sent: readonly SentLine[],
  lines: readonly Line[],
): Promise<LinkedLines> {
  const own = lines.map(({ place, task }) => listItemOf(place, task));
  const items = [...own, ...sent];
  const plan = planList(items);
  const outside = await findOutside(client, plan);
  /** By item index, once the item has been sent. Undefined if it was refused. */
  const ids = new Map(sent.map(({ id }, index) => [own.length + index, id]));
  const indexes = new Map(lines.map((line, index) => [line, index]));
  const indexOf = (line: Line): number => indexes.get(line) ?? -1;

  function refusedDependency(line: Line): ListItem | undefined {
    const targets = [...(plan.links[indexOf(line)]?.values() ?? [])];
    return items[targets.find((target) => ids.has(target) && ids.get(target) === undefined) ?? -1];
  }

  /** A reference to a line of the same request stays as it is, and the node resolves it. */
  const withKnownIds = (line: Line): NewTask =>
    withReferences(line.task, (reference) => {
      const target = plan.links[indexOf(line)]?.get(reference);
      return (target === undefined ? outside.get(reference) : ids.get(target)) ?? reference;
    });

  return {
    batches: batchesOf(plan.order.flatMap((index) => lines[index] ?? [])),
    async send(batch) {
      const outcomes = new Map<Line, ListOutcome>();
      for (const line of batch) {
        const dependency = refusedDependency(line);
        if (dependency === undefined) continue;
        outcomes.set(line, { kind: "refused", error: dependencyRefused(dependency) });
        ids.set(indexOf(line), undefined);
      }
      const rest = batch.filter((line) => !outcomes.has(line));
      const answers = await client.submitAll(rest.map(withKnownIds));
      for (const [place, line] of rest.entries()) {
        const outcome = answers[place];
        if (outcome !== undefined) outcomes.set(line, outcome);
        ids.set(indexOf(line), outcome?.kind === "submitted" ? outcome.task.id : undefined);
      }
      return batch.flatMap((line) => outcomes.get(line) ?? []);
    },
  };
}

async function findOutside(client: Client, plan: ListPlan): Promise<ReadonlyMap<string, string>> {
  const found = await mapConcurrent([...plan.outside], 8, async ([reference, item]) => {
    const { id } = await findDependency(reference, client.task).catch((error: unknown) => {
      throw outsideError(item, reference, error);
    });
    return [reference, id] as const;
  });
  return new Map(found);
}

function withReferences(task: NewTask, replace: (reference: string) => string): NewTask {
  const replaced = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(replaced);
    return typeof value === "string" ? replace(value) : value;
  };
  const fields = dependencyFields.map((field) => [field, replaced(task[field])] as const);
  return { ...task, ...Object.fromEntries(fields) };
}

/** The size of a task in a request, with room for the ids of its dependencies. */
export function bytesOf(task: NewTask): number {
  return Buffer.byteLength(JSON.stringify(task)) + 1 + idBytes * referencesOf(task).length;
}

/** Room for the key that a client with several addresses adds. */
const keyBytes = 50;

/** Splits lines into batches that fit the node's count and body size limits. */
export function batchesOf(lines: readonly Line[]): readonly (readonly Line[])[] {
  const lists: Line[][] = [];
  let left = 0;
  for (const line of lines) {
    const last = lists.at(-1);
    left -= line.bytes + keyBytes;
    if (last !== undefined && last.length < limits.submissionsMax && left >= 0) last.push(line);
    else {
      lists.push([line]);
      left = limits.bodyBytesMax - 2 - line.bytes - keyBytes;
    }
  }
  return lists;
}
