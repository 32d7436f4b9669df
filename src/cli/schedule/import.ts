import { basename } from "node:path";

import { Command } from "@oclif/core/command";

import { parseAnacrontab } from "../../calendar/anacrontab.ts";
import { parseCrontab, type Crontab } from "../../calendar/crontab.ts";
import { BlanketError } from "../../core/errors.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { outliveReaders, print, say } from "../terminal/terminal.ts";
import { importEntries, type Imported } from "./import-entries.ts";
import { readCrontab } from "./read-crontab.ts";
import { readZone, zoneFlag } from "./zone.ts";

const importFlags = {
  system: { kind: "switch", summary: "The file has a user column, as /etc/crontab does." },
  anacron: { kind: "switch", summary: "The file is an anacrontab." },
  "dry-run": { kind: "switch", summary: "Only read the file and list its entries. Needs no node." },
  anywhere: {
    kind: "switch",
    summary:
      "Let any node run the jobs. Otherwise they are pinned to the node that you connect to.",
  },
  "ignore-user": {
    kind: "switch",
    summary: "Run entries for other users as the node's task user, instead of refusing them.",
  },
  paused: { kind: "switch", summary: "Pause the schedules, for example while cron still runs." },
  ...zoneFlag,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleImport extends Command {
  static override summary = "Create schedules from a crontab.";
  static override description = [
    "The jobs behave as under cron: they run with /bin/sh in the home directory, have no timeout, may overlap, and do not catch up. Importing a file again updates its schedules and makes no duplicates.",
    "Each line that cannot be imported is named on stderr, and the exit code is 2. The other lines are still imported. See docs/schedules.md#import-a-crontab.",
  ].join("\n\n");
  static override usage = "schedule import FILE";
  static override examples = [
    "crontab -l | blanket schedule import -",
    "blanket schedule import /etc/crontab --system --dry-run --json",
    "blanket schedule import /etc/anacrontab --anacron",
  ];
  static override args = {
    file: wordArgument({ required: true, description: "The crontab, or - for stdin." }),
  };
  static override flags = oclifFlags(importFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleImport);
    if (flags.anacron) refuseFlags(flags, ["system"], "cannot be combined with --anacron");
    const text = await readCrontab(args.file);
    const crontab = flags.anacron
      ? parseAnacrontab(text)
      : parseCrontab(text, flags.system ? "system" : "user");
    const file = args.file === "-" ? "stdin" : args.file;
    if (flags["dry-run"]) {
      await print(flags.json ? asJson(asListed(crontab)) : renderEntries(crontab));
      return report(file, crontab);
    }
    outliveReaders();
    const imported = await importEntries(connect(flags), crontab, {
      origin: basename(file),
      timezone: readZone(flags.tz),
      isAnywhere: flags.anywhere,
      ignoresUser: flags["ignore-user"],
      isPaused: flags.paused,
    });
    const { entries, stale } = imported;
    await print(flags.json ? asJson({ ...asListed(imported), stale }) : renderImported(imported));
    if (stale.length > 0) {
      const advice = `to remove them, run \`blanket schedule rm ${stale.join(" ")}\``;
      say(harmless(`Some schedules of an earlier import match no entry now; ${advice}.`));
    }
    if (entries.some(({ result }) => result === "created") && !flags.paused) {
      say(
        `Remove the imported lines from ${flags.anacron ? "anacron" : "cron"}, or they run twice.`,
      );
    }
    return report(file, imported);
  }
}

function renderImported({ entries }: Imported): string {
  if (entries.length === 0) return "nothing was imported\n";
  const rows = entries.map(({ name, result, schedule, command }) => [
    name,
    result,
    schedule,
    command,
  ]);
  return renderTable(["NAME", "RESULT", "WHEN", "COMMAND"], rows, readScreen(process.env));
}

function asListed({ entries, errors }: Crontab): object {
  return { entries, errors: errors.map(({ line, text, debian }) => ({ line, text, debian })) };
}

function renderEntries({ entries }: Crontab): string {
  if (entries.length === 0) return "no entries\n";
  const rows = entries.map(({ line, schedule, zone, user, command }) => [
    String(line),
    zone === null ? schedule : `${schedule} (${zone})`,
    user ?? "-",
    command,
  ]);
  return renderTable(["LINE", "WHEN", "USER", "COMMAND"], rows, readScreen(process.env));
}

/** @throws COMMAND_INVALID if there are errors */
function report(file: string, { errors, warnings }: Pick<Crontab, "errors" | "warnings">): void {
  const notes = [
    ...errors,
    ...warnings.map(({ line, message }) => ({ line, message: `warning: ${message}` })),
  ];
  for (const { line, message } of notes.toSorted((a, b) => a.line - b.line)) {
    say(harmless(`${file}:${line}: ${message}`));
  }
  if (errors.length === 0) return;
  const lines = errors.length === 1 ? "1 line" : `${errors.length} lines`;
  throw new BlanketError("COMMAND_INVALID", `${lines} of ${file} cannot be imported.`);
}
