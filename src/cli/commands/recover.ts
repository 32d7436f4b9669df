import type { Client } from "../../client/client.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { examine, readFacts } from "../../present/health/examine.ts";
import { recoveryRows, secretWarning } from "../../present/recovery.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderFindings, toResult } from "../present/findings.ts";
import { readScreen } from "../terminal/screen.ts";
import { confirm, print, printColoured, say } from "../terminal/terminal.ts";

/** Each request waits on the node. A `rerun` task can take this many to outlast its lease. */
const idleRequestsMax = 3;

export class Recover extends Command {
  static override summary = "Continue without nodes that are gone for good.";
  static override description = [
    "Shows what depends on the nodes, asks for confirmation, removes them permanently, and runs `doctor`. Waiting tasks, groups and what runs on the remaining nodes go on under their ids. A task that was running on a lost node is rerun or given up, as its `on_lost` says.",
    "Switch the machines off first: a task that is still running on one can otherwise run twice. All other nodes must be running. Leave out the names if the nodes were already removed. It is safe to repeat. Exits with code 1 if a problem remains.",
  ].join("\n\n");
  static override examples = [
    "blanket recover otter badger --dry-run",
    "blanket recover otter badger",
  ];
  static override args = {
    node: wordArgument({ multiple: true, description: "The lost nodes, by name or id prefix." }),
  };
  static override flags = oclifFlags({
    "dry-run": { kind: "switch", summary: "Print what would happen, and change nothing." },
    yes: { kind: "switch", char: "y", summary: "Skip the confirmation prompt." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Recover);
    const [client, names] = [connect(flags), args.node ?? []];
    const plan = await client.recover(names, { dryRun: true });
    const rows = recoveryRows(plan).map(
      ([action, what]) => `${action.padEnd(7)}  ${harmless(what)}\n`,
    );
    if (!flags.json) await print(rows.join("") || "Nothing depends on a removed node.\n");
    if (flags["dry-run"]) return flags.json ? print(asJson(plan)) : undefined;
    if (rows.length > 0 && !flags.yes)
      await confirm("Are the lost machines off, and gone for good?");
    const remaining = await untilSettled(client, names);
    const findings = examine(await readFacts(client), Date.now());
    if (flags.json) await print(asJson({ ...plan, remaining, doctor: findings.map(toResult) }));
    else await printColoured(`\n${renderFindings(findings, readScreen(process.env))}`);
    if (plan.nodes.length > 0) say(secretWarning);
    if (remaining > 0)
      say(`${counted(remaining, "task")} not settled yet; run this command again.`);
    else if (plan.givenUp.count > 0)
      say(
        "To repeat a task that was given up, run `blanket retry` on it, or on its group once that has ended.",
      );
    if (remaining > 0 || findings.some(({ severity }) => severity === "bad")) process.exitCode = 1;
  }
}

/** Returns the number of tasks that are left when the node stops making progress. */
async function untilSettled(client: Client, names: readonly string[]): Promise<number> {
  let [least, idle] = [Infinity, 0];
  // After the first request, a name could mean a machine that was reinstalled.
  for (let nodes = names; ; nodes = []) {
    const { remaining } = await client.recover(nodes);
    [least, idle] = remaining < least ? [remaining, 0] : [least, idle + 1];
    if (remaining === 0 || idle >= idleRequestsMax) return remaining;
    say(`waiting for ${counted(remaining, "task")}`);
  }
}
