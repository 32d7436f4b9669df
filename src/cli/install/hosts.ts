// What `add`, `upgrade` and `uninstall` have in common: their flags, and one report for each host.

import { BlanketError } from "../../core/errors.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { type FlagTable, type GivenFlags, jsonFlag } from "../flags/flag-table.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { print, say } from "../terminal/terminal.ts";
import type { HostFacts } from "./host-facts.ts";
import { failure, type Note, type Outcome } from "./request.ts";
import { openSession, type Session } from "./session.ts";

export const hostFlags = {
  ssh: {
    kind: "text",
    value: "COMMAND",
    summary: "Use this command instead of ssh, such as 'ssh -p 2222 -i key'.",
  },
  system: {
    kind: "switch",
    summary: "Use a system service for the node, which needs root or sudo without a password.",
    fallback: "what the host has, or else a user service",
  },
  ...jsonFlag,
} as const satisfies FlagTable;

export const archiveFlags = {
  archive: {
    kind: "texts",
    value: "FILE",
    summary: "Install this release archive; repeat it for each architecture.",
    fallback: "this installation",
  },
  "dry-run": { kind: "switch", summary: "Check the hosts and print the plan. Change nothing." },
} as const satisfies FlagTable;

export type Work = (session: Session, facts: HostFacts, note: Note) => Promise<Outcome>;

/** sshd refuses more than 10 logins at once, and a jump host sees them all. */
const hostsAtOnce = 8;

/**
 * With `inTurn`, the first failure stops the rest. A host is undefined for this machine.
 * @throws INSTALL_FAILED after all reports, if a host failed
 */
export async function forEachHost(
  given: readonly (string | undefined)[],
  flags: GivenFlags<typeof hostFlags>,
  order: "together" | "inTurn",
  work: Work,
): Promise<void> {
  const odd = given.find((host) => host !== undefined && /^-|[\s\p{Cc}]/u.test(host));
  if (odd !== undefined) throw invalidFlag("the host", odd, "use HOST or USER@HOST");
  const waiting = [...new Set(given)];
  const failed: string[] = [];
  let login: Promise<unknown> = Promise.resolve();

  async function visit(host: string | undefined): Promise<Outcome> {
    const note = (text: string): void => say(harmless(`${host ?? "blanket"}: ${text}`));
    // ssh may ask for a password, and must not do so for two hosts at once.
    const turn = login.then(() =>
      openSession({ host, ssh: flags.ssh, isSystem: flags.system === true }, note),
    );
    const facts = turn.then((session) => session.facts());
    if (process.stdin.isTTY) login = facts.catch(() => undefined);
    try {
      return await work(await turn, await facts, note);
    } finally {
      await (await turn).close();
    }
  }

  const isStopped = (): boolean => order === "inTurn" && failed.length > 0;
  async function takeHosts(): Promise<void> {
    while (waiting.length > 0 && !isStopped()) {
      const host = waiting.shift();
      const { result, text, node } = await visit(host).catch(asFailed);
      const label = host ?? "this machine";
      if (result === "failed") failed.push(label);
      if (flags.json) await print(asJson({ host: host ?? null, node: node ?? null, result, text }));
      else if (result === "failed") say(harmless(`${label}: failed: ${text}`));
      else await print(`${harmless(`${label}: ${text}`)}\n`);
    }
  }

  await Promise.all(Array.from({ length: order === "inTurn" ? 1 : hostsAtOnce }, takeHosts));
  if (failed.length === 0) return;
  const rest = waiting.length > 0 ? ` Not tried: ${waiting.join(", ")}.` : "";
  throw failure(`${counted(failed.length, "host")} failed: ${failed.join(", ")}.${rest}`);
}

function asFailed(error: unknown): { result: "failed"; text: string; node?: string } {
  if (!(error instanceof BlanketError)) throw error;
  return { result: "failed", text: error.message };
}

/** @throws INSTALL_FAILED with the first of the problems */
export function refuse(...problems: readonly (string | false | undefined)[]): void {
  const problem = problems.find(Boolean);
  if (problem) throw failure(problem);
}
