import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { isAboutMember } from "../../client/follow/members.ts";
import type { LogLoss } from "../../core/log/loss.ts";
import { isSubmittedType, submittedFilePath } from "../../core/spec/submitted-file.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { liveUsageOf } from "../../present/usage.ts";
import { fetchHint } from "../actions/fetch-hint.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags, usage as usageError } from "../flags/read-flag.ts";
import { describeGroup, graphOf } from "../groups/explain.ts";
import { renderTask } from "../present/show-task.ts";
import { fetchLiveUsage } from "../present/usage.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured } from "../terminal/terminal.ts";

const showFlags = {
  graph: {
    kind: "switch",
    summary:
      "Print a Mermaid flowchart of a workflow run's steps with their states, or of a task's dependencies. ID may also name a workflow type.",
  },
  toml: { kind: "switch", summary: "Print the file of a task from `submit ./flow.toml`." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Show extends Command {
  static override summary = "Show the details of a task.";
  static override description =
    "For a running task, it measures the CPU and memory in use. It lists the commands that `exec` and `shell` have open in the task. For a group, it also shows the counts and the first failures. For a workflow run, it draws the steps as a tree.";
  static override examples = [
    "blanket show 0e4f",
    "blanket show last --json",
    "blanket show nightly --graph",
  ];
  static override args = { id: runArgument };
  static override flags = oclifFlags(showFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Show);
    if (flags.graph) refuseFlags(flags, ["json"], "cannot be used with --graph");
    if (flags.toml) refuseFlags(flags, ["json", "graph"], "cannot be used with --toml");
    const client = connect(flags);
    if (flags.graph) return print(await graphOf(client, args.id));
    const task = await client.task(await resolveRun(client, args.id));
    if (flags.toml) return printFile(client, task);
    const [live, open, logLosses] = await Promise.all([
      fetchLiveUsage(client, [task]),
      fetchCommands(client, task),
      fetchLogLosses(client, task),
    ]);
    if (flags.json) {
      const usage = liveUsageOf(task, live.tasks);
      const commands = open?.commands ?? [];
      return print(
        asJson({
          ...task,
          ...(usage && { usage }),
          ...(commands.length > 0 && { commands }),
          ...(logLosses.length > 0 && { logLosses }),
        }),
      );
    }
    const screen = { ...readScreen(process.env), now: Date.now() };
    const hint = await fetchHint(client, task);
    await printColoured(renderTask(task, screen, live, open, logLosses, hint));
    if (task.group && !task.private) await printColoured(await describeGroup(client, task, screen));
  }
}

/** Undefined if the task is private or never had a process. */
async function fetchCommands(client: Client, task: TaskView) {
  if (task.private || task.group || task.node === null) return undefined;
  return client.commandsInTask(task.id);
}

/** Empty too if the log's node is away or busy, or if the called node lacks the route. */
async function fetchLogLosses(client: Client, task: TaskView): Promise<readonly LogLoss[]> {
  if (task.private || task.group || task.startedAt === null) return [];
  return client.logLosses(task.id).catch((error: unknown) => {
    if (
      isAboutMember(error) ||
      hasCode(error, "ROUTE_UNKNOWN", "NODE_SYNCING", "STORE_UNAVAILABLE", "SCOPE_EXCEEDED")
    )
      return [];
    throw error;
  });
}

async function printFile(client: Client, task: TaskView): Promise<void> {
  if (!isSubmittedType(task.type))
    throw usageError(
      `--toml needs a task from a file, but this one has the stored type ${task.type}.`,
    );
  const { text } = await import("node:stream/consumers");
  const toml = await text(await client.uploadedFile(task.id, submittedFilePath));
  await print(
    process.stdout.isTTY ? toml.replaceAll(/[^\t\r\n]+/g, (part) => harmless(part)) : toml,
  );
}
