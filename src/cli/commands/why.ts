import type { Client } from "../../client/client.ts";
import { tooOldFinding } from "../../present/health/builds.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { explainWait } from "../groups/explain.ts";
import { renderWhy } from "../present/why.ts";
import { findTaskOrSchedule } from "../schedule/find.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

export class Why extends Command {
  static override summary = "Explain why a task or a schedule is not running.";
  static override description = [
    "Prints the overall reason, then the reason for each node:",
    "    9ab03c11 render is waiting: no live node has tag gpu\n      rabbit  alive  lacks gpu\n      otter   alive  lacks gpu\n    The task will start as soon as a node can run it.\n    To change its tags: blanket edit 9ab03c11 --tags linux",
    "If a node keeps room for the task, it lists the tasks in its way, and the latest start by their timeouts.",
    "For a BLOCKED task, it lists the tasks that it waits for. For a group, it explains the first member that waits.",
  ].join("\n\n");
  static override examples = ["blanket why 9ab0", "blanket why last --json"];
  static override args = {
    id: wordArgument({
      required: true,
      description:
        "Task id, or a unique prefix, name or key, or a schedule's name. `last` is your newest task.",
    }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Why);
    const client = connect(flags);
    const found = await findTaskOrSchedule(client, args.id);
    if (typeof found !== "string") {
      if (found.state === "HELD") await sayRefusedNodes(client);
      const { explainSchedule } = await import("../schedule/why.ts");
      const why = explainSchedule(found, Date.now());
      return print(flags.json ? asJson(why) : `${[why.summary, ...why.details].join("\n")}\n`);
    }
    const why = await client.why(found);
    if (why.task.state === "HELD") await sayRefusedNodes(client);
    const screen = { ...readScreen(process.env), now: Date.now() };
    if (flags.json) return print(asJson(why));
    const needsOthers = why.task.group || why.task.state === "BLOCKED";
    await print(needsOthers ? await explainWait(client, why, screen) : renderWhy(why, screen));
  }
}

/** Such a node counts as unreachable, but it is running, so the usual advice is wrong. */
async function sayRefusedNodes(client: Client): Promise<void> {
  const refused = (await client.nodes()).filter(({ isRefused }) => isRefused);
  for (const node of refused) say(tooOldFinding(node).text);
}
