import { string } from "@oclif/core/args";

import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import { withLocalScript } from "../../client/uploads/requests.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Filled } from "../../core/group/command/fill-command.ts";
import { shellLine } from "../../core/shell-word.ts";
import { scriptVariable } from "../../core/task-type/command-variables.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { checkReportFlags, submitAndReport, reportFlags } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { newTaskFlags, readNewTask, readVariables } from "../flags/task-flags.ts";
import type { EachFile } from "../groups/each-file.ts";
import { groupFlags, readGroupFields } from "../groups/flags.ts";
import { sayWarnings } from "../terminal/terminal.ts";

const runFlags = {
  tags: {
    kind: "texts",
    char: "t",
    value: "TAGS",
    summary: "Comma-separated tags that a worker must have.",
  },
  interactive: {
    kind: "switch",
    char: "i",
    summary:
      "Connect your terminal to the command, and exit with its code. Press Ctrl-] d to detach. -it means the same, unless a tag follows.",
  },
  here: {
    kind: "switch",
    summary:
      "Stand in for a local command: use this directory, environment and input, print only the command's output, exit with its code, and cancel it on Ctrl-C.",
  },
  detach: {
    kind: "switch",
    char: "d",
    summary:
      "With --here, queue the command and return, as sbatch does. It keeps this directory and environment, which is stored encrypted.",
  },
  ...newTaskFlags,
  ...groupFlags,
  "dry-run": {
    kind: "switch",
    summary: "Print the first 10 commands and their count, and submit nothing.",
  },
  ...reportFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof runFlags>;

export class Run extends Command {
  static override summary = "Run a shell command as a task.";
  static override description = [
    "The task starts in a new, empty directory on the node that runs it. Send files or directories there with -f, or use --cwd. The task's stdin is empty unless you pass --stdin. It has no time limit unless you pass --timeout.",
    "Multiple arguments are quoted, so the command receives them unchanged. A single argument runs as a shell command line and can contain pipes, && and variables. The task has the built-in type bash_task.",
    "If the command is a local script with #SBATCH, #PBS or #$ lines, they set the name, timeout, GPUs, CPUs, memory and array. Flags override them. See docs/job-scripts.md.",
    "--array, --matrix, --each and --on-every-node submit an array: one id for a group of tasks, called members, with one member for each item. In the command, {} is the item as one safely quoted word. As in GNU parallel, {.} is the item without its extension, {/} its file name, {//} its directory, {/.} its file name without the extension, and {#} its number. With a table or a matrix, {1} is the first column and {NAME} the column NAME. If {} is the whole command or script, the item runs as a command line, and comments in the list are skipped. Members also see $BLANKET_ITEM and $BLANKET_INDEX. See docs/arrays.md.",
    "With --batch N, each member gets up to N items, and {} is one word for each. The file $BLANKET_ITEMS_FILE lists them too. See docs/batches.md.",
    "--nodes N --gang starts one member on each of N nodes together. Members see $BLANKET_RANK, $BLANKET_SIZE and $BLANKET_HOSTS. See docs/gangs.md.",
  ].join("\n\n");
  static override usage = "run -- COMMAND…";
  static override examples = [
    "blanket run -- make test",
    "blanket run -f . --follow --get out -- ./analyse.sh",
    "blanket run --gpus 1 -f . -- python3 train.py --epochs 3",
    "blanket run --array 1-100 --max-parallel 8 --wait -- ./render.sh {}",
    "blanket run -it --gpus 1 -- bash",
    "blanket run --here -- make test",
    "blanket run --here -d --gpus 1 -- python train.py",
    "blanket run -t node:otter --wait -- 'cd /srv && make'",
    "blanket run --name nightly --cwd /srv --timeout 3h --retries 2 -- make",
    "find . -name '*.jpg' | blanket run --each - --upload-items --get thumbs -- convert {} -resize 200 small.png",
    "blanket run --each pairs.csv --dry-run -- cp {1} out/{2}",
    "blanket run --data texts --each-data texts --batch 50 -f embed.py -- python3 embed.py {}",
    "blanket run --each jobs.txt --wait -- {}",
    "blanket run --name grid -f train.py --data cats --matrix lr=0.1,0.01 --wait -- python3 train.py {lr}",
    "blanket run --after nightly -- ./deploy.sh",
  ];
  static override args = {
    command: string({
      multiple: true,
      required: true,
      ignoreStdin: true,
      description: "The command and its arguments, after --.",
    }),
  };
  static override flags = oclifFlags(runFlags);
  static override usualFlags = {
    Input: ["file", "env", "cwd", "interactive"],
    Limits: ["tags", "gpus", "cpus", "memory", "timeout", "retries"],
    Arrays: ["array", "matrix", "each"],
    Result: ["name", "wait", "follow", "get"],
  };

  async run(): Promise<void> {
    const { args, flags: given } = await this.parse(Run);
    const jobScript = await jobScriptOf(args.command, given);
    const flags =
      jobScript === undefined
        ? given
        : (await import("../job-script/flags.ts")).withScriptFlags(given, jobScript);
    const fields = { ...readNewTask(flags), ...readGroupFields(flags) };
    const detached = await detachedFields(flags, fields);
    if (Object.hasOwn(fields.environment ?? {}, "DEFAULT_COMMAND")) {
      throw new BlanketError(
        "COMMAND_INVALID",
        "-e cannot set DEFAULT_COMMAND, because `run` stores the command in it; use another name.",
      );
    }
    if (fields.array !== undefined || args.command.some((word) => /:::|\.toml$/.test(word))) {
      (await import("../groups/habits.ts")).checkHabits(fields, flags, args.command);
    }
    await checkReportFlags(flags);
    const client = connect(flags);
    const typed = args.command.join(" ");
    const taskOf = (variables: Environment): NewTask => ({
      ...fields,
      type: "bash_task",
      environment: { ...fields.environment, ...variables },
      ...(jobScript !== undefined && { jobScript }),
    });
    let file: EachFile | undefined;
    if (flags.each !== undefined) {
      const { readEachFile } = await import("../groups/each-file.ts");
      file = await readEachFile(client, taskOf({ [scriptVariable]: typed }), flags.each, flags);
    }
    const isJobScript = jobScript !== undefined;
    const { words, variables } = await fillIn(args.command, fields, flags, { file, isJobScript });
    const task = { ...detached, ...taskOf(await variablesToSend(client, variables, flags)) };
    const here = flags.detach ? undefined : flags.here;
    if (!flags["dry-run"]) return submitAndReport(client, task, { ...flags, here }, file);
    const { plannedCommands, plannedOnData, printPlanned } = await import("../groups/dry-run.ts");
    const planned =
      fields.array?.data === undefined
        ? plannedCommands(words, fields, file)
        : await plannedOnData(client, task, words);
    const print = () => printPlanned(planned, flags.json);
    return jobScript === undefined ? print() : previewJob(task, flags, print);
  }
}

/** The text of the job script that the command runs, if that is a local file. */
async function jobScriptOf(command: readonly string[], flags: Flags) {
  const cwd = flags.cwd ?? (flags.here ? "." : null);
  const given = readVariables(flags.env ?? [], process.env);
  const environment = { ...given, DEFAULT_COMMAND: shellLine(command) };
  const task: NewTask = { type: "bash_task", environment, ...(cwd && { cwd }) };
  return (await withLocalScript(task, flags.file)).jobScript;
}

async function previewJob(task: NewTask, flags: Flags, print: () => Promise<void>): Promise<void> {
  const { planJob, sayOptions } = await import("../job-script/preview.ts");
  const job = planJob(task, flags.each);
  sayWarnings(job.warnings ?? []);
  await print();
  if (!flags.json) sayOptions(job);
}

async function variablesToSend(
  client: Client,
  variables: Environment,
  flags: Partial<Record<"here" | "cwd" | "key" | "dry-run", unknown>>,
): Promise<Environment> {
  // With a key, the task must equal the one that an earlier release submitted.
  // Windows has no umask.
  const keepsUmask = flags.here || (flags.cwd && !flags.key && process.platform !== "win32");
  const withUmask =
    keepsUmask && !flags["dry-run"]
      ? await (await import("../enter/own-environment.ts")).withOwnUmask(client, variables)
      : variables;
  return flags.key ? { [scriptVariable]: withUmask[scriptVariable] ?? "" } : withUmask;
}

/** The fields of `--here --detach`. @throws COMMAND_INVALID */
async function detachedFields(
  flags: Partial<Record<"detach" | "here" | "interactive", unknown>>,
  { array, gang, retries, cwd }: Omit<NewTask, "type">,
): Promise<Partial<NewTask>> {
  if (flags.detach) refuseFlags(flags, ["interactive"], "cannot be used with --detach");
  if (!flags.here) return {};
  const { assertHereWorks, sealedFields } = await import("../enter/own-environment.ts");
  if (flags.detach) return sealedFields(cwd);
  assertHereWorks();
  if (!(array ?? gang ?? retries)) return {};
  throw new BlanketError(
    "FIELD_INVALID",
    `--here runs one command once; add --detach to queue ${retries ? "one with retries" : "a group"} with this directory and environment.`,
  );
}

/** The variables that hold the command, and its words with their columns marked. */
async function fillIn(
  command: readonly string[],
  fields: Omit<NewTask, "type">,
  flags: Flags,
  { file, isJobScript }: { readonly file: EachFile | undefined; readonly isJobScript: boolean },
): Promise<Filled> {
  const { array, environment = {} } = fields;
  if (array === undefined && !Object.hasOwn(environment, "BLANKET_ITEM"))
    return { words: command, variables: { [scriptVariable]: shellLine(command) } };
  const { fillCommand, fillSingleCommand } =
    await import("../../core/group/command/fill-command.ts");
  if (array === undefined) return fillSingleCommand(command, environment, "flags");
  const filled = fillCommand(command, {
    header: file?.table ?? { columns: Object.keys(array.matrix ?? {}) },
    isNumeric: flags.array !== undefined,
    isBatch: array.batch !== undefined,
    wording: "flags",
    environment,
    outputs: fields.outputs ?? [],
    checkpointPaths: fields.checkpointPaths ?? [],
    cwd: flags.cwd,
    otherVariables: flags.here ? Object.keys(process.env) : [],
  });
  // A job script reads its index from a variable.
  if (!isJobScript || flags.array === undefined)
    (await import("../groups/habits.ts")).checkItemUse(filled.words, fields, flags);
  return filled;
}
