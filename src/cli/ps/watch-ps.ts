import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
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
      // Keep the end, which has the newest tasks and the summary.
      return [headings, ...(lines.length < rows ? lines : lines.slice(1 - rows))];
    },
  };
  await watch(client, view, terminal, signal);
}

/** @throws COMMAND_INVALID */
export function refuseOtherForms({ form }: PsOptions): void {
  if (form.kind === "table" && form.output === undefined) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    "--watch cannot be used with --json, --quiet, --output or --template.",
  );
}
