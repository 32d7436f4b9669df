// References between the tasks of one list submission. @see docs/rest.md#submit-many-tasks

import { BlanketError } from "../errors.ts";
import { isTaskId } from "../ids.ts";
import { limits } from "../limits.ts";

/** The fields of a request body that list dependencies. */
export const dependencyFields = ["after", "afterAny", "afterFailure"] as const;

/** The dependencies of a request body that has not been validated. */
export function referencesOf(body: unknown): readonly string[] {
  const fields = (body ?? {}) as Readonly<Record<string, unknown>>;
  return dependencyFields
    .flatMap((field) => fields[field])
    .filter((reference) => typeof reference === "string");
}

export interface ListItem {
  /** Names the item in errors, such as `item 3` or `tasks.jsonl:4`. */
  readonly place: string;
  readonly name: string | undefined;
  readonly key: string | undefined;
  /** Its dependencies, as the user wrote them. */
  readonly references: readonly string[];
}

export interface ListPlan {
  /** The items' indexes. Each comes after its dependencies, and otherwise keeps its place. */
  readonly order: readonly number[];
  /** For each item, the references that name another item, with that item's index. */
  readonly links: readonly ReadonlyMap<string, number>[];
  /** The references that name no item, each with the first item that has it. */
  readonly outside: ReadonlyMap<string, ListItem>;
}

/** `body` may be invalid, and other items can still refer to it. */
export function listItemOf(place: string, body: unknown): ListItem {
  const { name, key } = (body ?? {}) as Readonly<Record<string, unknown>>;
  return { place, name: textOf(name), key: textOf(key), references: referencesOf(body) };
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}

/** @throws ID_AMBIGUOUS, or FIELD_INVALID for a cycle */
export function planList(items: readonly ListItem[]): ListPlan {
  const find = createFinder(items);
  const outside = new Map<string, ListItem>();
  const links = items.map((item) => {
    const linked = new Map<string, number>();
    for (const reference of item.references) {
      const target = find(item, reference);
      if (target !== undefined) linked.set(reference, target);
      else if (!outside.has(reference)) outside.set(reference, item);
    }
    return linked;
  });
  return { order: dependencyOrder(items, links), links, outside };
}

/** The error of looking up one of `ListPlan.outside`, as a refusal of the whole list. */
export function outsideError(item: ListItem, reference: string, error: unknown): unknown {
  if (!(error instanceof BlanketError)) return error;
  if (error.code !== "TASK_UNKNOWN" && error.code !== "ID_AMBIGUOUS") return error;
  const message = `${labelOf(item)} depends on ${JSON.stringify(reference)}, which is no other task in the list, and ${error.message}`;
  return new BlanketError(error.code, message, { ...error.details, items: [item.place] }, error);
}

/** For an item that is not submitted because `dependency` was not. */
export function dependencyRefused(dependency: ListItem): BlanketError {
  return new BlanketError(
    "FIELD_INVALID",
    `this task depends on ${labelOf(dependency)}, which was not accepted; fix that task, and submit both again.`,
    { field: "after", items: [dependency.place] },
  );
}

function labelOf({ place, name, key }: ListItem): string {
  const text = (name ?? key)?.slice(0, limits.valueCharactersMax);
  return text === undefined ? place : `${place} (${JSON.stringify(text)})`;
}

function createFinder(items: readonly ListItem[]) {
  const byKey = new Map<string, number>();
  const byName = new Map<string, number[]>();
  for (const [index, { name, key }] of items.entries()) {
    // Items with the same key are one task.
    if (key !== undefined && byKey.has(key)) continue;
    if (key !== undefined) byKey.set(key, index);
    if (name === undefined) continue;
    const named = byName.get(name) ?? [];
    byName.set(name, named);
    named.push(index);
  }

  function candidates(reference: string): readonly number[] {
    if (isTaskId(reference.toLowerCase())) return [];
    const [, kind, text = reference] = /^(name|key):(.*)$/s.exec(reference) ?? [];
    const keyed = kind === "name" ? undefined : byKey.get(text);
    const named = kind === "key" ? [] : (byName.get(text) ?? []);
    return [...new Set(keyed === undefined ? named : [...named, keyed])];
  }

  return (item: ListItem, reference: string): number | undefined => {
    // An item's own name can only mean an earlier task with that name.
    const self = item.key === undefined ? item : items[byKey.get(item.key) ?? -1];
    const others = candidates(reference).filter((index) => items[index] !== self);
    if (others.length <= 1) return others[0];
    const places = others.slice(0, limits.candidatesMax).flatMap((i) => items[i]?.place ?? []);
    throw new BlanketError(
      "ID_AMBIGUOUS",
      `${labelOf(item)} depends on ${JSON.stringify(reference)}, which matches ${others.length} tasks in the list (${places.join(", ")}); give them different names.`,
      { id: reference, items: places },
    );
  };
}

/** A depth-first search with its own stack, because a chain can be as long as the list. */
function dependencyOrder(items: readonly ListItem[], links: ListPlan["links"]): readonly number[] {
  const done = new Set<number>();
  const entered = new Set<number>();
  const path: { readonly index: number; readonly left: Iterator<number, undefined> }[] = [];
  function enter(index: number): void {
    if (done.has(index)) return;
    if (entered.has(index)) {
      const cycle = path.slice(path.findIndex((step) => step.index === index));
      throw cycleError(cycle.flatMap((step) => items[step.index] ?? []));
    }
    entered.add(index);
    path.push({ index, left: (links[index] ?? new Map<string, number>()).values() });
  }
  for (const start of items.keys()) {
    enter(start);
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const next = top.left.next().value;
      if (next === undefined) {
        done.add(top.index);
        path.pop();
      } else enter(next);
    }
  }
  return [...done];
}

function cycleError(cycle: readonly ListItem[]): BlanketError {
  const shown = cycle.slice(0, limits.candidatesMax);
  const more = cycle.length > shown.length ? [`${cycle.length - shown.length} more`] : [];
  const labels = [...shown.map(labelOf), ...more, ...cycle.slice(0, 1).map(labelOf)];
  return new BlanketError(
    "FIELD_INVALID",
    `the dependencies form a cycle: ${labels.join(" waits for ")}; remove one of them.`,
    { field: "after", items: shown.map(({ place }) => place) },
  );
}
