import { Command } from "@oclif/core/command";

import { parseAnacrontab } from "../../calendar/anacrontab.ts";
import { parseCrontab, type Crontab } from "../../calendar/crontab.ts";
import { BlanketError } from "../../core/errors.ts";
import { asJson } from "../actions/submit.ts";
import { jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { harmless } from "../present/width.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";
import { readCrontab } from "./read-crontab.ts";

const importFlags = {
  system: { kind: "switch", summary: "The file has a user column, as /etc/crontab does." },
  anacron: { kind: "switch", summary: "The file is an anacrontab." },
  "dry-run": { kind: "switch", summary: "Only read the file and list its entries. Needs no node." },
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleImport extends Command {
  static override summary = "Create schedules from a crontab.";
  static override description = "Each line that cannot be read is named on stderr.";
  static override usage = "schedule import FILE";
  static override examples = [
    "blanket schedule import jobs.crontab --dry-run",
    "blanket schedule import /etc/crontab --system --dry-run --json",
  ];
  static override args = {
    file: wordArgument({ required: true, description: "The crontab, or - for stdin." }),
  };
  static override flags = oclifFlags(importFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleImport);
    if (flags.anacron) refuseFlags(flags, ["system"], "cannot be combined with --anacron");
    if (!flags["dry-run"]) throw new BlanketError("COMMAND_INVALID", "--dry-run is required.");
    const text = await readCrontab(args.file);
    const crontab = flags.anacron
      ? parseAnacrontab(text)
      : parseCrontab(text, flags.system ? "system" : "user");
    await print(flags.json ? asJson(asListed(crontab)) : renderEntries(crontab));
    report(args.file === "-" ? "stdin" : args.file, crontab);
  }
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
