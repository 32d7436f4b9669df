import type { Client } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import { limits } from "../../core/limits.ts";
import type { SizesView } from "../../core/task/sizes.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { escapedKeepingColour } from "../../present/escape.ts";
import { uncountedText } from "../../present/sizes.ts";
import { screenFor } from "../flags/output-form.ts";
import type { Screen } from "../present/table.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import { renderTaskRows } from "./ps-table.ts";
import { forScripts, type PsOptions } from "./ps.ts";

type Source = Pick<Client, "tasks" | "sizes">;
type SizedTask = TaskView & { readonly sizeBytes: number };

/** Keeps the URL of a request short. */
const idsPerRequest = 100;

/** Yields the output of `blanket ps --sort size`, largest task first. */
export async function* psBySize(
  source: Source,
  { filter, form }: PsOptions,
  screen: Screen & { readonly now: number },
): AsyncGenerator<string> {
  const { isTerminal = false } = screen;
  const limit = filter.limit ?? (form.kind === "table" ? limits.listDefault : undefined);
  const sizes = await source.sizes({ ...filter, limit });
  sayWarnings(uncountedText(sizes.missingNodes));
  const pages = sizedPages(source, sizes.tasks);
  if (form.kind !== "table") return yield* forScripts(pages, form, isTerminal);
  const tasks: SizedTask[] = [];
  for await (const page of pages) tasks.push(...page);
  const shownBytes = tasks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const share = shownBytes < sizes.totalBytes ? `${bytesText(shownBytes)} of ` : "";
  const summary = `${share}${bytesText(sizes.totalBytes)} in ${counted(tasks.length, "task")}`;
  const table = `${renderTaskRows(tasks, screenFor(screen, form.output))}${summary}\n`;
  yield isTerminal ? escapedKeepingColour(table) : table;
}

async function* sizedPages(
  source: Source,
  sizes: SizesView["tasks"],
): AsyncGenerator<readonly SizedTask[]> {
  for (let from = 0; from < sizes.length; from += idsPerRequest) {
    const page = sizes.slice(from, from + idsPerRequest);
    const tasks = await source.tasks({ ids: page.map(({ id }) => id) });
    const byId = new Map(tasks.map((task) => [task.id, task]));
    yield page.flatMap(({ id, sizeBytes }) => {
      const task = byId.get(id);
      return task ? { ...task, sizeBytes } : [];
    });
  }
}
