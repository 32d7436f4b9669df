import { basename, join } from "node:path";

import type { Client } from "../../client/client.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, type FlagTable, type GivenFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured, say, sayWarnings } from "../terminal/terminal.ts";
import { scheduleArgument } from "./arguments.ts";
import { findSchedule } from "./find.ts";
import { renderSchedule } from "./render-schedule.ts";

const showFlags = {
  toml: { kind: "switch", summary: "Print it as a type file, for `blanket apply --adopt`." },
  to: { kind: "text", value: "DIR", summary: "Save that file and its uploads in this directory." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleShow extends Command {
  static override summary = "Show a schedule, its recent runs and the ticks that did not run.";
  static override description =
    "`blanket ps --schedule NAME` lists all of its runs. --toml and --to need the admin scope or the schedule's account, and exit with code 1 if the file lacks a setting. See docs/git.md.";
  static override usage = "schedule show SCHEDULE";
  static override examples = [
    "blanket schedule show backup",
    "blanket schedule show backup --toml",
  ];
  static override args = { schedule: scheduleArgument };
  static override flags = oclifFlags(showFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleShow);
    if (flags.to === "") refuseFlags(flags, ["to"], "is empty; pass a directory");
    if (flags.toml || flags.to !== undefined) return showFile(connect(flags), args.schedule, flags);
    const schedule = await findSchedule(connect(flags), args.schedule);
    if (flags.json) return print(asJson(schedule));
    return printColoured(renderSchedule(schedule, { ...readScreen(process.env), now: Date.now() }));
  }
}

async function showFile(
  client: Client,
  name: string,
  { to, json }: GivenFlags<typeof showFlags>,
): Promise<void> {
  const printed = await client.scheduleFile(name);
  const { file, toml, uploads, omitted, warnings } = printed;
  if (to === undefined) {
    await print(json ? asJson(printed) : toml);
    if (uploads.length > 0) sayWarnings(["the file needs the uploads; save both with --to DIR"]);
  } else {
    const { saveTypeFile, saveUploads } = await import("../apply/save-files.ts");
    const path = join(to, basename(file));
    const result = await saveTypeFile(path, toml);
    await saveUploads(client, printed, to);
    await print(json ? asJson(printed) : `${harmless(path)} ${result}\n`);
  }
  sayWarnings(warnings);
  for (const what of omitted) say(harmless(`blanket: the file lacks ${what}.`));
  if (omitted.length > 0) process.exitCode = 1;
}
