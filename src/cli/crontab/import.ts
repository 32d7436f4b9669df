import { hostname } from "node:os";

import { parseAnacrontab } from "../../calendar/anacrontab.ts";
import { titlesOf } from "../../calendar/crontab-titles.ts";
import { parseCrontab, type Crontab } from "../../calendar/crontab.ts";
import { isSystemdUnit } from "../../calendar/systemd-unit.ts";
import type { Client } from "../../client/client.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { toWrappedTask } from "../../core/schedule/cron-wrapper.ts";
import { notifyEvents } from "../../core/spec/notify-rule.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readList, readNames, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { readZone, zoneFlag } from "../schedule/zone.ts";
import { print, say } from "../terminal/terminal.ts";
import { withAdoptedCommands } from "./adopted.ts";
import type { Existing, ImportOptions } from "./crontab-schedules.ts";
import { byLine, importEntries, type Imported, type SaveEntry } from "./import-entries.ts";
import { onNode, sourceOf } from "./name-entries.ts";
import { homeOf, planImport, type Target } from "./plan-import.ts";
import { readCrontab } from "./read-crontab.ts";
import { renderImport } from "./render-import.ts";
import { saveAsSchedule } from "./save-schedule.ts";
import { filesOf, identify, isDeletedFrom, isEmptyDirectory } from "./sources.ts";
import { adviseOnUnits, refuseUnits } from "./systemd-files.ts";

const importFlags = {
  system: { kind: "switch", summary: "The file has a user column, as /etc/crontab does." },
  anacron: { kind: "switch", summary: "The file is an anacrontab." },
  "dry-run": {
    kind: "switch",
    summary: "Only list the entries, their problems and what would change. Works without a node.",
  },
  anywhere: {
    kind: "switch",
    summary:
      "Let any node run the jobs. Otherwise the first import pins them to the node that you connect to.",
  },
  pin: {
    kind: "switch",
    summary: "Pin the jobs of an earlier import to the node that you connect to.",
  },
  "ignore-user": {
    kind: "switch",
    summary: "Run entries for other users as the node's task user, instead of refusing them.",
  },
  paused: { kind: "switch", summary: "Pause the schedules, for example while cron still runs." },
  notify: {
    kind: "texts",
    value: "CHANNELS",
    summary: "Send each run's output, as cron would mail it, and its failures to these channels.",
  },
  "notify-on": {
    kind: "texts",
    value: "TRIGGERS",
    summary: "Send only these events, such as failure,recovery. Later imports remember both flags.",
  },
  source: {
    kind: "text",
    value: "NAME",
    summary: "Identify the crontab by this name instead of its path. Use it for a pipe.",
  },
  prune: { kind: "switch", summary: "Remove the schedules whose lines are gone." },
  to: {
    kind: "text",
    value: "DIR",
    summary: "Write a type file for each job, for `blanket apply`, and create no schedule.",
  },
  tz: { ...zoneFlag.tz, fallback: "that of the last import, or this machine's" },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleImport extends Command {
  static override summary = "Create schedules from a crontab.";
  static override description = [
    "The jobs behave as under cron: they run with /bin/sh in the home directory, take no slot, may overlap, and do not catch up. Importing a file again updates its schedules, keeps their time zone and node, and makes no duplicates.",
    "Each line that cannot be imported is named on stderr, and the exit code is 2. The other lines are still imported. For a systemd timer, it prints the `schedule add` command to write. See docs/schedules.md#import-a-crontab.",
  ].join("\n\n");
  static override usage = "schedule import FILE…";
  static override examples = [
    "crontab -l | blanket schedule import - --source mine --notify ops",
    "blanket schedule import /etc/cron.d --system --prune",
    "blanket schedule import /etc/crontab --system --dry-run --json",
    "blanket schedule import /etc/anacrontab --anacron",
  ];
  static override args = {
    file: wordArgument({
      required: true,
      multiple: true,
      description: "A crontab, a directory of them, or - for stdin.",
    }),
  };
  static override flags = oclifFlags(importFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleImport);
    const files = filesOf(args.file);
    checkFlags(flags, files);
    const crontabs = new Map<string, Crontab>();
    const units = new Map<string, string>();
    for (const file of files) {
      const text = await readCrontab(file);
      if (isSystemdUnit(text)) {
        units.set(file, text);
        continue;
      }
      const format = flags.system ? "system" : "user";
      const crontab = flags.anacron ? parseAnacrontab(text) : parseCrontab(text, format);
      const titles = titlesOf(text);
      const entries = crontab.entries.map((one) => ({ ...one, title: titles.get(one.line) }));
      crontabs.set(file, { ...crontab, entries });
    }
    const client = connect(flags);
    if (units.size > 0) await adviseOnUnits(units, client);
    if (crontabs.size === 0) refuseUnits(units);
    const empty = [...crontabs].flatMap(([file, { entries }]) => (entries.length > 0 ? [] : file));
    refuseEmpty(
      flags,
      args.file.filter((path) => empty.includes(path) || isEmptyDirectory(path)),
    );
    const { results, unmatched } = await importAll(client, crontabs, args.file, flags);
    // A directory may well have a file with only comments, which matters only if it had jobs.
    refuseEmpty(
      flags,
      empty.filter((file) => results.get(file)?.stale.length),
    );
    const stale = unmatched.map(({ name }) => name);
    const isPruned = flags.prune && !flags["dry-run"];
    for (const name of isPruned ? stale : []) await client.removeSchedule(name);
    await print(
      flags.json
        ? asJson(asListed(results, stale, flags))
        : renderImport(results, flags["dry-run"]),
    );
    advise(results, unmatched, flags);
    report(results);
    refuseUnits(units);
  }
}

type Flags = GivenFlags<typeof importFlags>;
/** By the file's name, as it is shown. */
type Results = ReadonlyMap<string, Imported>;

/** A failed `crontab -l > FILE`, or a disk that is not mounted, must not remove every job. */
function refuseEmpty(flags: Flags, [path]: readonly string[]): void {
  if (path === undefined) return;
  const problem = `would remove every job of ${path === "-" ? "stdin" : path}, which has no entry`;
  refuseFlags(flags, ["prune"], `${problem}; if that is right, use \`blanket schedule rm\``);
}

function checkFlags(flags: Flags, files: readonly string[]): void {
  if (flags.anacron) refuseFlags(flags, ["system"], "cannot be combined with --anacron");
  if (flags.anywhere) refuseFlags(flags, ["pin"], "cannot be combined with --anywhere");
  if (flags.to !== undefined)
    refuseFlags(flags, ["prune", "paused", "dry-run"], "cannot be combined with --to");
  if (files.length > 1) refuseFlags(flags, ["source"], "names one crontab; import each on its own");
  if (flags.source === "") refuseFlags(flags, ["source"], "is empty; pass a name");
  if (files.some((file) => identify(file, flags.source).source === undefined))
    refuseFlags(
      flags,
      ["prune"],
      "cannot tell which schedules came from this pipe; add --source NAME",
    );
}

async function importAll(
  client: Client,
  crontabs: ReadonlyMap<string, Crontab>,
  paths: readonly string[],
  flags: Flags,
): Promise<{ readonly results: Results; readonly unmatched: readonly Existing[] }> {
  const status = await client.status().catch((error: unknown) => {
    const needsNode = flags.to === undefined ? !flags["dry-run"] || flags.prune : !flags.anywhere;
    if (needsNode) throw error;
  });
  const node = status?.node ?? hostname();
  const account = status && (await ownAccount(client));
  const taskUser = account ?? status?.taskUser;
  const defaultChannels = status ? await defaultChannelsOf(client) : [];
  const results = new Map<string, Imported>();
  // Two files may have the same command, and their type files need different names.
  const taken = new Set<string>();
  async function list() {
    const all = status ? await knownSchedules(client, flags) : [];
    for (const { name } of all) taken.add(name);
    // Another person may have imported the same lines from a source with the same name.
    return withAdoptedCommands(
      client,
      all.filter((one) => !one.private && one.account === account),
    );
  }
  const before = { taskUser, existing: await list() };
  // This may refuse a file, so it comes before any change.
  const imports = [...crontabs].map(([file, crontab]) => {
    const asked = { ...optionsOf(flags), ...identify(file, flags.source), node, paths };
    const home = homeOf(crontab.entries, before, asked);
    const options = { ...asked, home, defaultChannels };
    if (flags.pin && home !== node) refusePartialMove(crontab, before.existing, options, flags);
    return { file, crontab, options };
  });
  const homes = new Set(imports.map(({ options }) => options.home));
  for (const home of homes) {
    if (home !== node && !flags.pin && !flags.anywhere)
      say(
        `This crontab was imported through ${home}, and keeps its placement; to pin its jobs to ${node}, pass --pin.`,
      );
  }
  for (const { file, crontab, options } of imports) {
    const target = { taskUser, existing: await list(), taken };
    const imported = await importEntries(
      crontab,
      target,
      options,
      await saverFor(client, target, options, flags),
    );
    results.set(file === "-" ? "stdin" : file, imported);
  }
  const stale = new Set([...results.values()].flatMap((imported) => imported.stale));
  const after = await list();
  const inReach = new Set([node, ...homes].flatMap((home) => onNode(after, { node, home })));
  const unmatched = [...inReach].filter(
    (one) => stale.has(one.name) || (one.source === null && isDeletedFrom(paths, sourceOf(one))),
  );
  return { results, unmatched };
}

/** A crontab with jobs on two nodes counts as two crontabs, so an import would double some. */
function refusePartialMove(
  { entries, errors }: Crontab,
  existing: readonly Existing[],
  options: ImportOptions & { readonly home: string },
  flags: Flags,
): void {
  const problem = `would leave some jobs on ${options.home}`;
  if (errors[0])
    refuseFlags(
      flags,
      ["pin"],
      `${problem}; correct line ${errors[0].line} of ${options.origin} first`,
    );
  const { stale } = planImport(entries, { existing, taken: new Set() }, options);
  if (stale.length > 0 && !flags.prune)
    refuseFlags(
      flags,
      ["pin"],
      `${problem}, because no line matches ${stale.join(", ")}; add --prune`,
    );
}

async function knownSchedules(client: Client, { to }: Flags) {
  const all = await client.schedules();
  // Some imported files name no crontab, such as those of a pipe. They must get the same names.
  const known = all.filter(
    (one) => to === undefined || one.source === null || sourceOf(one) !== undefined,
  );
  // Lines are compared with schedules in the stored form.
  return known.map((one) => ({ ...one, task: toWrappedTask(one.task) }));
}

async function defaultChannelsOf(client: Client): Promise<readonly string[]> {
  const channels = await client.channels().catch(undefinedIf("SCOPE_EXCEEDED"));
  return (channels ?? []).filter(({ isDefault }) => isDefault).map(({ name }) => name);
}

async function ownAccount(client: Client): Promise<string | undefined> {
  const caller = await client.whoami();
  return caller.account;
}

function optionsOf(flags: Flags): Omit<ImportOptions, "node" | "origin"> {
  return {
    timezone: readZone(flags.tz),
    isZoneAsked: flags.tz !== undefined,
    isPinAsked: flags.pin === true,
    isAnywhere: flags.anywhere === true,
    ignoresUser: flags["ignore-user"] === true,
    isDryRun: flags["dry-run"] === true,
    writesFiles: flags.to !== undefined,
    channels: flags.notify && readNames("--notify", flags.notify),
    events: flags["notify-on"] && readEvents(flags["notify-on"]),
  };
}

function readEvents(given: readonly string[]): readonly string[] {
  // `overdue` needs a duration for each job.
  const known: readonly string[] = notifyEvents.filter((event) => event !== "overdue");
  const events = [...new Set(readList(given).map((event) => event.toLowerCase()))];
  if (events.length > 0 && events.every((event) => known.includes(event))) return events;
  throw invalidFlag("--notify-on", given.join(), `choose from ${known.join(", ")}`);
}

async function saverFor(
  client: Client,
  target: Target,
  options: ImportOptions,
  flags: Flags,
): Promise<SaveEntry> {
  if (flags.to === undefined) return saveAsSchedule(client, target, options, flags.paused === true);
  return (await import("./type-files.ts")).saveAsTypeFile(flags.to, target, options);
}

function asListed(results: Results, stale: readonly string[], flags: Flags): object {
  const all = [...results];
  const from = (file: string) => results.size > 1 && { file };
  return {
    entries: all.flatMap(([file, { entries }]) =>
      entries.map((one) => ({ ...from(file), ...one })),
    ),
    errors: all.flatMap(([file, { errors }]) =>
      errors.map(({ line, text, debian }) => ({ ...from(file), line, text, debian })),
    ),
    ...((!flags["dry-run"] || flags.prune) && { stale }),
  };
}

/** What a new job does not inherit from this one. */
function belongings({ paused, task }: Existing): string {
  const channels = task.notify?.to?.join(", ");
  const own = ["history", paused && "pause", channels && `alerts to ${channels}`];
  return `its ${own.filter(Boolean).join(", ")} and settings`;
}

function advise(results: Results, unmatched: readonly Existing[], flags: Flags): void {
  const stale = unmatched.map(({ name }) => name);
  for (const one of unmatched)
    say(`No line clearly matches ${one.name}, so no job takes over ${belongings(one)}.`);
  if (flags.prune) {
    for (const name of stale) say(`${name} ${flags["dry-run"] ? "would be" : "was"} removed`);
    for (const [file, { errors }] of results)
      if (errors.length > 0)
        say(harmless(`${file} has errors, so --prune may have left some jobs.`));
  } else if (stale.length > 0) {
    const prune = flags.to === undefined ? "pass --prune or " : "";
    const advice = `to remove them, ${prune}run \`blanket schedule rm ${stale.join(" ")}\``;
    say(`Some schedules of an earlier import match no entry now; ${advice}.`);
  }
  const entries = [...results.values()].flatMap((imported) => imported.entries);
  if (flags.paused || !entries.some(({ result }) => result === "created")) return;
  const start =
    flags.to === undefined ? "Remove" : `Run \`blanket apply ${flags.to} --adopt\`, and remove`;
  const daemon = flags.anacron ? "anacron" : "cron";
  say(harmless(`${start} the imported lines from ${daemon}, or they run twice.`));
}

/** A warning that holds for several lines is given for the first. @throws COMMAND_INVALID */
function report(results: Results): void {
  for (const [file, { errors, warnings }] of results) {
    const repeated = Map.groupBy(warnings.toSorted(byLine), ({ message }) => message);
    const notes = [...repeated].map(([message, [first, ...rest]]) => {
      const lines = rest.map(({ line }) => line).join(", ");
      const also =
        rest.length === 0 ? "" : ` (also ${rest.length === 1 ? "line" : "lines"} ${lines})`;
      return { line: first?.line ?? 0, message: `warning: ${message}${also}` };
    });
    for (const { line, message } of [...errors, ...notes].toSorted(byLine))
      say(harmless(`${file}:${line}: ${message}`));
  }
  const failed = [...results].filter(([, { errors }]) => errors.length > 0);
  if (failed.length === 0) return;
  const counts = failed.map(([file, { errors }]) => `${counted(errors.length, "line")} of ${file}`);
  throw new BlanketError("COMMAND_INVALID", `${counts.join(", ")} cannot be imported.`);
}
