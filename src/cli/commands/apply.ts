import type { Client } from "../../client/client.ts";
import { isNestingProblem } from "../../core/group/nesting.ts";
import { typeWarnings } from "../../core/group/type-warnings.ts";
import {
  type AppliedType,
  movingSchedules,
  prunedTypes,
  type RemovedType,
  scheduleSourceOf,
} from "../../core/named/applied-type.ts";
import { asJson } from "../actions/submit.ts";
import type { LocalType } from "../apply/read-types.ts";
import { changeLines } from "../apply/report.ts";
import { sendMissing } from "../apply/requests.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print, sayWarnings } from "../terminal/terminal.ts";

const applyFlags = {
  "dry-run": { kind: "switch", summary: "Show what would change, and change nothing." },
  adopt: {
    kind: "switch",
    summary:
      "Take over schedules of the same names, with their history, and another source's types.",
  },
  source: {
    kind: "text",
    value: "NAME",
    summary: "Mark the types with this name, so that --prune can find them.",
  },
  prune: {
    kind: "switch",
    summary: "Remove the types of --source that are not among the files, with their schedules.",
  },
  recursive: { kind: "switch", summary: "Also apply the files in subdirectories." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Apply extends Command {
  static override summary = "Store task types and their schedules in the cluster.";
  static override description = [
    "Every node can then run the types, with the files that `files_to_include` matches. It fails while a node has its own, different file of the same name. The `[[schedule]]` tables of each file are created, updated and removed. See docs/task-types.md#cluster-types.",
    "All files are checked first, and nothing changes if one is invalid. Applying the same files again changes nothing, and finishes an interrupted apply. It needs the admin scope.",
  ].join("\n\n");
  static override examples = [
    "blanket apply backup.toml",
    "blanket apply jobs/ --dry-run",
    "blanket apply jobs/ --adopt",
    "blanket apply jobs/ --source jobs --prune",
  ];
  static override args = {
    path: wordArgument({
      required: true,
      multiple: true,
      description: "A task type's .toml, .json or .msgpack file, or a directory of them.",
    }),
  };
  static override flags = oclifFlags(applyFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Apply);
    if (flags.source === "") refuseFlags(flags, ["source"], "is empty; pass a name");
    if (flags.source === undefined)
      refuseFlags(flags, ["prune"], "cannot tell which types are yours; add --source NAME");
    const isDryRun = flags["dry-run"];
    const { leaveOut, readTypes } = await import("../apply/read-types.ts");
    const { typeFilesBelow } = await import("../../config/task-type/files-below.ts");
    const below = args.path.flatMap((path) => typeFilesBelow(path));
    const spared = flags.recursive ? [] : leaveOut(below);
    const types = await readTypes(args.path, flags.recursive ? below : []);
    const client = connect(flags);
    const steps = await stepsFor(client, types, flags, spared);
    // The node checks every file before the first one is stored.
    const planned: Change[] = [];
    for (const step of steps) planned.push(await step(true));
    const changes: Change[] = [];
    try {
      for (const [index, step] of steps.entries()) {
        const change = (isDryRun ? planned[index] : undefined) ?? (await step(false));
        changes.push(change);
        if (!flags.json) await print(`${changeLines(change, isDryRun)}\n`);
        sayWarnings(change.warnings);
      }
    } finally {
      if (flags.json) await print(asJson(changes));
    }
  }
}

type Change = AppliedType | RemovedType;
type Step = (dryRun: boolean) => Promise<Change>;

async function stepsFor(
  client: Client,
  types: readonly LocalType[],
  { prune, source, adopt = false }: GivenFlags<typeof applyFlags>,
  spared: readonly string[],
): Promise<readonly Step[]> {
  const definitions = await client.exportDefinitions();
  const { schedules, pausedSchedules = [] } = definitions;
  const listed = [...spared, ...types.map(({ name }) => name)];
  const others = prune && source !== undefined ? prunedTypes(definitions, listed, source) : [];
  const existing = types.some(({ type }) => type?.steps) ? await client.taskTypes() : [];
  const kept = existing.filter((type) => type.source !== "cluster" || !others.includes(type.name));
  const known = [...types.map(({ name, document }) => ({ ...document, name })), ...kept];
  const { assertNesting } = await import("../apply/read-types.ts");
  assertNesting(types, known);
  const moving = movingSchedules(
    types.flatMap(({ type }) => type ?? []),
    new Map(schedules.map((schedule) => [schedule.name, schedule.source])),
    (origin) => others.map(scheduleSourceOf).includes(origin),
  );
  const applies = types.map((type): Step => async (dryRun) => {
    const { name, toml, parts } = type;
    await sendMissing(client, parts);
    const uploads = parts.map(({ read: _read, sizeBytes: _size, ...upload }) => upload);
    const { fileWarnings: _withOldTypes, ...applied } = await client.applyTaskType(
      name,
      { toml, uploads },
      { dryRun, moving, adopt, source },
    );
    // The node does not know which of its types the following files replace.
    const fromNode = applied.warnings.filter((warning) => !isNestingProblem(warning));
    const warnings = [...fromNode, ...typeWarnings(type, known)];
    return { ...applied, warnings };
  });
  const removals = others.map((name): Step => async (dryRun) => {
    const removed = await client.removeTaskType(name, { dryRun, source });
    const gone = removed.schedules.filter((schedule) => !moving.includes(schedule.name));
    const isPaused = gone.some((one) => one.name === name && pausedSchedules.includes(name));
    const advice = `the paused schedule ${name} goes with its type; if the file was renamed, add name = "${name}" to its [[schedule]] to keep the pause and the history`;
    return {
      ...removed,
      schedules: gone,
      warnings: [...removed.warnings, ...(isPaused ? [advice] : [])],
    };
  });
  return [...applies, ...removals];
}
