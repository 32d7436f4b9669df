import type { TaskQuery } from "../../client/task-query.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { readFilter, type Filter } from "../flags/filter.ts";
import type { GivenFlags, psFlags } from "../flags/flag-table.ts";
import { readOutputForm, screenFor } from "../flags/output-form.ts";
import type { Screen } from "../present/table.ts";
import { renderTemplate } from "../present/template.ts";
import { renderPsTable } from "./ps-table.ts";

export interface PsOptions {
  readonly filter: Filter;
  readonly all: boolean;
  readonly form:
    | { readonly kind: "table"; readonly output: "wide" | "plain" | undefined }
    | { readonly kind: "ids" }
    | { readonly kind: "json" }
    | { readonly kind: "template"; readonly template: string };
}

/** Implemented by both the full client and the fast path. */
export interface PsSource {
  tasks(query: TaskQuery): Promise<readonly TaskView[]>;
  nodes(): Promise<readonly NodeView[]>;
}

/** By default, ended tasks are listed for this long. */
const recentMs = 3_600_000;

const openStates = taskStates.filter((state) => !isFinal(state));

/** @throws COMMAND_INVALID */
export function readPsOptions(given: GivenFlags<typeof psFlags>): PsOptions {
  const { json = false, quiet = false, all = false, template, output } = given;
  if ([json, quiet, template !== undefined, output !== undefined].filter(Boolean).length > 1) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "use only one of --json, --quiet, --output and --template.",
    );
  }
  return { filter: readFilter(given), all, form: formOf(given) };
}

function formOf(given: GivenFlags<typeof psFlags>): PsOptions["form"] {
  const { json, quiet, template } = given;
  if (template !== undefined) return { kind: "template", template };
  const output = readOutputForm(given);
  if (json === true || output === "json") return { kind: "json" };
  if (quiet === true || output === "name") return { kind: "ids" };
  return { kind: "table", output };
}

/**
 * Renders `blanket ps`: active tasks and those that ended in the last hour, oldest first.
 * `--states` and `--all` remove the one-hour limit.
 */
export async function ps(
  source: PsSource,
  options: PsOptions,
  screen: Screen & { readonly now: number },
): Promise<string> {
  const { form } = options;
  const [tasks, nodes] = await Promise.all([
    listTasks(source, options, screen.now),
    form.kind === "table" ? source.nodes() : [],
  ]);
  switch (form.kind) {
    case "table":
      return renderPsTable(tasks, nodes, options, screenFor(screen, form.output));
    case "ids":
      return tasks.map(({ id }) => `${id}\n`).join("");
    case "json":
      return `${JSON.stringify(tasks, undefined, 2)}\n`;
    case "template":
      return renderTemplate(form.template, tasks);
  }
}

export async function listTasks(
  source: PsSource,
  { filter, all }: PsOptions,
  now: number,
): Promise<readonly TaskView[]> {
  // The limit selects the newest tasks, but the output lists the newest last.
  const query = { ...filter, reverseSort: true };
  if (all || filter.states !== undefined) return (await source.tasks(query)).toReversed();
  const since = String(Math.floor((now - recentMs) / 1_000));
  const [open, ended] = await Promise.all([
    source.tasks({ ...query, states: openStates }),
    source.tasks({ ...query, finishedAfter: since }),
  ]);
  // A task that ends between the two requests appears in both responses.
  const byId = new Map([...open, ...ended].map((task) => [task.id, task]));
  return [...byId.values()].toSorted(oldestFirst).slice(-filter.limit);
}

function oldestFirst(a: TaskView, b: TaskView): number {
  if (a.createdAt !== b.createdAt) return a.createdAt < b.createdAt ? -1 : 1;
  return a.id < b.id ? -1 : 1;
}
