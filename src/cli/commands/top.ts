import { limits } from "../../core/limits.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { fetchLiveUsage } from "../present/usage.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";
import { renderTop } from "../top/render-top.ts";
import { takeSnapshot } from "../top/snapshot.ts";

export class Top extends Command {
  static override summary = "Watch and manage tasks, nodes and schedules.";
  static override description = [
    "Opens a live view with tabs for tasks, nodes and schedules. Tasks are listed running first, then held and waiting, oldest first, and then ended, newest first. An array or a workflow run is one row with its counts.",
    "Move with the arrows or `j` and `k`, and switch tabs with Tab or `1` to `3`. Enter opens a task's live log, a group's members or steps, a node's tasks or a schedule's runs, and Esc goes back. `d` shows details, `/` filters, and `s` switches between all, active, failed and ended tasks. `?` lists all keys, and `q` or Ctrl-C quits.",
    "`c` cancels a task or cordons a node, `r` retries a task or runs a schedule now, and `p` pauses or resumes a task or a schedule. Each asks for confirmation.",
    "With --json, or if stdout is not a terminal or TERM is `dumb`, prints one snapshot of the nodes and active tasks. The JSON object has the keys `nodes`, `running`, `held`, `waiting` and `blocked`. Each of the last four has a `count` and its oldest 200 `tasks`.",
  ].join("\n\n");
  static override examples = ["blanket top", "blanket top -u otter:8773"];
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { flags } = await this.parse(Top);
    const client = connect(flags);
    const look = () => takeSnapshot(client);
    if (flags.json) {
      const { nodes, groups } = await look();
      const byWord = groups.map(({ word, ...group }) => [word, group] as const);
      const usage = await fetchLiveUsage(
        client,
        groups.flatMap(({ tasks }) => tasks),
      );
      return print(asJson({ nodes, ...Object.fromEntries(byWord), usage }));
    }
    const screen = readScreen(process.env);
    if (process.stdout.isTTY && process.env["TERM"] !== "dumb") {
      const { runTop } = await import("../top/run-top.ts");
      return runTop(client, screen.colour);
    }
    const page = { ...screen, rows: limits.listMax, now: Date.now() };
    await print(
      renderTop(await look(), page)
        .map((line) => `${line}\n`)
        .join(""),
    );
  }
}
