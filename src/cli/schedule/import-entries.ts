import { userInfo } from "node:os";

import type { Crontab, CrontabEntry, CrontabError, CrontabNote } from "../../calendar/crontab.ts";
import type { Client } from "../../client/client.ts";
import type { SavedSchedule } from "../../client/schedules.ts";
import { BlanketError, errorKinds, orUndefined } from "../../core/errors.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { editOf, nameEntries, scheduleOf, type ImportOptions } from "./crontab-schedules.ts";

export interface ImportedEntry extends CrontabEntry {
  readonly name: string;
  readonly result: SavedSchedule["result"];
}

export interface Imported extends Crontab {
  readonly entries: readonly ImportedEntry[];
  /** Schedules of an earlier import of this file that match no entry now. */
  readonly stale: readonly string[];
}

/** Saves a schedule for each entry. One that fails becomes an error and does not stop the rest. */
export async function importEntries(
  client: Client,
  crontab: Crontab,
  given: Omit<ImportOptions, "node"> & { readonly isPaused: boolean },
): Promise<Imported> {
  const [{ node, taskUser }, existing] = await Promise.all([client.status(), client.schedules()]);
  const options = { ...given, node };
  const { named, stale } = nameEntries(crontab.entries, existing, options);
  const entries: ImportedEntry[] = [];
  const errors = [...crontab.errors];
  const warnings = [...crontab.warnings];
  const wanted = new Map<string, CrontabEntry>();
  for (const { name, entry } of named) {
    if (entry.user === null || entry.user === taskUser || given.ignoresUser)
      wanted.set(name, entry);
    else {
      const advice = `import it on a node that runs tasks as ${entry.user}, or pass --ignore-user`;
      const problem = `it is for the user ${entry.user}, but ${node} runs tasks as ${taskUser}`;
      errors.push(errorOf(entry, "bad username", `${problem}; ${advice}.`));
    }
  }
  await forEachId([...wanted.keys()], async (name) => {
    const entry = wanted.get(name);
    if (entry === undefined) return "";
    const [schedule, pause] = [scheduleOf(entry, options), given.isPaused && { paused: true }];
    const before = existing.find((one) => one.name === name);
    const saving = before
      ? client.editSchedule(name, { ...editOf(schedule, before), ...pause })
      : client.setSchedule(name, { ...schedule, ...pause });
    const saved = await saving.catch((error: unknown) => {
      if (!isAboutEntry(error)) throw error;
      errors.push(errorOf(entry, "bad command", error.message));
    });
    if (saved === undefined) return "";
    entries.push({ ...entry, name, result: saved.result });
    const notes = [...saved.warnings, ...daemonWarning(entry)];
    warnings.push(...notes.map((message) => ({ line: entry.line, message })));
    return "";
  });
  const [first] = entries.toSorted(byLine);
  // A user id may have no account, as in some containers.
  const ownUser = orUndefined(() => userInfo().username);
  if (first?.user === null && taskUser !== ownUser && !given.ignoresUser) {
    const message = `these jobs run as ${taskUser}, the task user of ${node}, and not as you.`;
    warnings.push({ line: first.line, message });
  }
  return { entries: entries.toSorted(byLine), errors: errors.toSorted(byLine), warnings, stale };
}

function isAboutEntry(error: unknown): error is BlanketError {
  const kinds: readonly string[] = ["malformed", "unacceptable", "too-large"];
  return error instanceof BlanketError && kinds.includes(errorKinds[error.code]);
}

function errorOf(entry: CrontabEntry, debian: string, message: string): CrontabError {
  const text = [entry.schedule, entry.user ?? [], entry.command].flat().join(" ");
  return { line: entry.line, text, debian, message };
}

function daemonWarning({ command }: CrontabEntry): string[] {
  const detaches = /\b(?:screen\s.*-d|tmux\s.*-d|setsid|disown)|--daemon/.test(command);
  return detaches
    ? ["a process that detaches is killed when the job ends; keep it in the foreground."]
    : [];
}

function byLine(a: Pick<CrontabNote, "line">, b: Pick<CrontabNote, "line">): number {
  return a.line - b.line;
}
