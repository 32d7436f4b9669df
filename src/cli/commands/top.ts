import { Command } from "@oclif/core/command";

import { limits } from "../../core/limits.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";
import { renderTop } from "../top/render-top.ts";
import { takeScreenSnapshot, takeSnapshot } from "../top/snapshot.ts";
import { ownTerminal } from "../watch/terminal-page.ts";
import { untilQuit } from "../watch/until-quit.ts";
import { watch } from "../watch/watch.ts";

export class Top extends Command {
  static override summary = "Show a live view of nodes and active tasks.";
  static override description = [
    "Lists running tasks, then held, waiting and blocked tasks, oldest first. An array or a workflow run is one row with its counts. Press `q` or Ctrl-C to quit.",
    "With --json, or if stdout is not a terminal, prints one snapshot. The JSON object has the keys `nodes`, `running`, `held`, `waiting` and `blocked`. Each of the last four has a `count` and its oldest 200 `tasks`.",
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
      return print(asJson({ nodes, ...Object.fromEntries(byWord) }));
    }
    if (process.stdout.isTTY) {
      return untilQuit((signal) =>
        watch(
          client,
          { look: () => takeScreenSnapshot(client), lines: renderTop },
          ownTerminal(),
          signal,
        ),
      );
    }
    const page = { ...readScreen(process.env), rows: limits.listMax, now: Date.now() };
    await print(
      renderTop(await look(), page)
        .map((line) => `${line}\n`)
        .join(""),
    );
  }
}
