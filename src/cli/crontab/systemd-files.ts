// What `schedule import` says about the unit files of systemd, which it does not import.

import { readdirSync, readFileSync } from "node:fs";
import { homedir, hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

import { hasSeveralJobs, parseUnit } from "../../calendar/systemd-unit.ts";
import type { Client } from "../../client/client.ts";
import { BlanketError, errnoOf, orUndefined } from "../../core/errors.ts";
import { slug } from "../../core/schedule/imported-name.ts";
import { harmless } from "../../present/harmless.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { say } from "../terminal/terminal.ts";
import { readCrontab } from "./read-crontab.ts";
import { replacementOf, type TimerContext } from "./timer-commands.ts";

/** The text of each unit, by its file. */
type Units = ReadonlyMap<string, string>;

const unitEnding = /\.(?:timer|service)$/;

export async function adviseOnUnits(units: Units, client: Pick<Client, "status">): Promise<void> {
  // A node that does not respond most likely has its machine's name.
  const node = await client.status().then(
    (status) => status.node,
    () => hostname(),
  );
  const timers = new Set<string>();
  for (const [file, text] of units) {
    const timer = resolve(file.replace(/\.service$/, ".timer"));
    if (timers.has(timer)) continue;
    timers.add(timer);
    const isNamed = unitEnding.test(file);
    if (!isNamed && hasSeveralJobs(text)) {
      const message = `${shown(file)} has several systemd timers or services; pass the .timer files themselves, or one timer with its service at a time.`;
      throw new BlanketError("COMMAND_INVALID", message, { units: [shown(file)] });
    }
    const name = isNamed ? slug(basename(file).replace(unitEnding, "")) : "NAME";
    const home = homedir();
    const isForUser = timer.includes("/systemd/user/");
    const unit = parseUnit(isNamed ? await readPair(timer) : text);
    const { commands, notes } = replacementOf(unit, {
      name,
      node,
      home,
      directory: isForUser ? home : undefined,
      readEnvFile,
    });
    const lines = [
      `${shown(file)} is a systemd unit, and not a crontab. To replace it, write:`,
      ...commands.map((command) => `  ${command}`),
      ...notes,
    ];
    for (const line of lines) say(harmless(line));
  }
}

/** @throws COMMAND_INVALID unless there are none */
export function refuseUnits(units: Units): void {
  if (units.size === 0) return;
  const message =
    "systemd units are not imported; add their schedules as shown above, and disable the units so that no job runs twice.";
  throw new BlanketError("COMMAND_INVALID", message, { units: [...units.keys()].map(shown) });
}

function shown(file: string): string {
  return file === "-" ? "stdin" : file;
}

/** A timer and the service that it starts. Either may be missing. */
async function readPair(timer: string): Promise<string> {
  const text = await readWithDropIns(timer);
  const named = parseUnit(text).get("Timer.Unit")?.at(-1);
  const service = named
    ? join(dirname(timer), basename(named))
    : timer.replace(unitEnding, ".service");
  return `${text}\n${await readWithDropIns(service)}`;
}

/** `systemctl edit` saves its changes in such files. */
async function readWithDropIns(file: string): Promise<string> {
  const names = orUndefined(() => readdirSync(`${file}.d`)) ?? [];
  const dropIns = names.filter((name) => name.endsWith(".conf")).toSorted();
  const files = [file, ...dropIns.map((name) => join(`${file}.d`, name))];
  const texts = await Promise.all(files.filter((each) => isLocalFile(each)).map(readCrontab));
  return texts.join("\n");
}

function readEnvFile(path: string): ReturnType<TimerContext["readEnvFile"]> {
  try {
    return { isMissing: false, text: readFileSync(path, "utf8") };
  } catch (error) {
    return { isMissing: errnoOf(error) === "ENOENT" };
  }
}
