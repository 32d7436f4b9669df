import type { Client } from "../../client/client.ts";
import { limits } from "../../core/limits.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { usage } from "../flags/read-flag.ts";
import type { Terminal } from "../watch/terminal-page.ts";
import { watch, type View } from "../watch/watch.ts";
import { renderPsTable } from "./ps-table.ts";
import { tableTasks, withMemberNodes, type PsOptions } from "./ps.ts";

/** Keeps the `blanket ps` table updated until `signal` aborts. @throws as `watch` does */
export async function watchPs(
  client: Pick<Client, "tasks" | "nodes" | "events" | "close">,
  options: PsOptions,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  refuseOtherForms(options);
  const view: View<readonly [readonly TaskView[], readonly NodeView[]]> = {
    look: (now) =>
      Promise.all([
        tableTasks(client, options, now).then((tasks) => withMemberNodes(client, tasks)),
        client.nodes(),
      ]),
    lines([tasks, nodes], { rows, ...screen }) {
      const table = renderPsTable(tasks, nodes, options, screen);
      const [headings = "", ...lines] = table.trimEnd().split("\n");
      if (lines.length < rows || tasks.length === 0) return [headings, ...lines].slice(0, rows);
      const listed = tasks.slice(-(options.filter.limit ?? limits.listDefault));
      const summary = lines.slice(listed.length);
      const kept = keptRows(listed, rows - 2 - summary.length);
      const note = `… ${counted(listed.length - kept.length, "more task")}; narrow the list with -s or -l`;
      return [headings, note, ...kept.map((index) => lines[index] ?? ""), ...summary].slice(-rows);
    },
  };
  await watch(client, view, terminal, signal);
}

/** For a screen that is too short: running tasks, then queued, then ended, newest first. */
function keptRows(tasks: readonly TaskView[], room: number): readonly number[] {
  return tasks
    .map((task, index) => ({ index, rank: rankOf(task) }))
    .toSorted((a, b) => a.rank - b.rank || b.index - a.index)
    .slice(0, Math.max(room, 0))
    .map(({ index }) => index)
    .toSorted((a, b) => a - b);
}

function rankOf({ state }: TaskView): number {
  if (isFinal(state)) return 2;
  return state === "RUNNING" ? 0 : 1;
}

/** @throws COMMAND_INVALID */
export function refuseOtherForms({ form }: PsOptions): void {
  if (form.kind === "table" && form.output === undefined) return;
  throw usage("--watch cannot be used with --json, --quiet, --output or --template.");
}
