// What `add`, `upgrade` and `uninstall` have in common: their flags, and one report for each host.

import { BlanketError } from "../../core/errors.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { type FlagTable, type GivenFlags, jsonFlag } from "../flags/flag-table.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { interruptedExitCode, print, say } from "../terminal/terminal.ts";
import type { HostFacts } from "./host-facts.ts";
import { assertLinux } from "./node-support.ts";
import { failure, type Note, type Outcome } from "./request.ts";
import { openSession, type Session } from "./session.ts";

export const hostFlags = {
  ssh: {
    kind: "text",
    value: "COMMAND",
    summary: "Use this command instead of ssh, such as 'ssh -p 2222 -i key'.",
    fallback: "$BLANKET_SSH",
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

export interface Host {
  /** Undefined for this machine. */
  readonly host: string | undefined;
  /** It is skipped if it cannot be reached, or has no installation. */
  readonly isOptional?: boolean;
  /** It is skipped without a login, which could only time out. */
  readonly isAsleep?: boolean;
}

export type Work<H> = (session: Session, facts: HostFacts, note: Note, of: H) => Promise<Outcome>;

type Report = Pick<Outcome, "text" | "node"> & { readonly result: string };

const asleepReport = {
  result: "skipped",
  text: "it is asleep; repeat this command when it is on.",
};

/** sshd refuses more than 10 logins at once, and a jump host sees them all. */
const hostsAtOnce = 8;

/** @throws COMMAND_INVALID */
export function readHosts(given: readonly string[] = []): readonly { readonly host: string }[] {
  const odd = given.find((host) => /^(?:-|$)|[\s\p{Cc}]/u.test(host));
  if (odd !== undefined) throw invalidFlag("the host", odd, "use HOST or USER@HOST");
  return [...new Set(given)].map((host) => ({ host }));
}

/**
 * With `inTurn`, the first failure stops the rest.
 * @throws INSTALL_FAILED after all reports, if a host failed
 */
export async function forEachHost<H extends Host>(
  hosts: readonly H[],
  flags: GivenFlags<typeof hostFlags> & { readonly prefix?: string | undefined },
  order: "together" | "inTurn",
  work: Work<H>,
): Promise<void> {
  if (hosts.some(({ host }) => host === undefined)) assertLinux();
  const waiting = [...hosts];
  const failed: string[] = [];
  const connection = {
    ssh: flags.ssh ?? (process.env["BLANKET_SSH"] || undefined),
    isSystem: flags.system === true,
    prefix: flags.prefix,
  };
  let login: Promise<unknown> = Promise.resolve();

  async function visit(each: H): Promise<Report> {
    if (each.isAsleep) return asleepReport;
    const note = (text: string): void => say(harmless(`${labelOf(each)}: ${text}`));
    // ssh may ask for a password, and must not do so for two hosts at once.
    const turn = login.then(() => openSession({ ...connection, host: each.host }, note));
    const facts = turn.then((session) => session.facts());
    if (process.stdin.isTTY) login = facts.catch(() => undefined);
    try {
      return await work(await turn, await facts, note, each);
    } finally {
      await (await turn).close();
    }
  }

  const isStopped = (): boolean => order === "inTurn" && failed.length > 0;
  async function takeHosts(): Promise<void> {
    while (waiting.length > 0 && !isStopped()) {
      const each = waiting.shift() as H;
      const outcome = await visit(each).catch((error: unknown) => asFailed(error, each));
      if (outcome.result === "failed") failed.push(labelOf(each));
      await report(each, outcome, flags.json === true);
    }
  }

  process.once("SIGINT", interrupt);
  await Promise.all(Array.from({ length: order === "inTurn" ? 1 : hostsAtOnce }, takeHosts));
  process.off("SIGINT", interrupt);
  if (failed.length === 0) return;
  const rest = waiting.length > 0 ? ` Not tried: ${waiting.map(labelOf).join(", ")}.` : "";
  throw failure(`${counted(failed.length, "host")} failed: ${failed.join(", ")}.${rest}`);
}

function interrupt(): void {
  say(
    "\nA host that has begun finishes or goes back by itself. Run the command again for the rest.",
  );
  process.exit(interruptedExitCode);
}

export function labelOf({ host }: Host): string {
  return host ?? "this machine";
}

async function report(each: Host, { result, text, node }: Report, isJson: boolean): Promise<void> {
  if (isJson) await print(asJson({ host: each.host ?? null, node: node ?? null, result, text }));
  else if (result === "failed" || result === "skipped")
    say(harmless(`${labelOf(each)}: ${result}: ${text}`));
  else await print(`${harmless(`${labelOf(each)}: ${text}`)}\n`);
}

function asFailed(error: unknown, { isOptional }: Host): Report {
  if (!(error instanceof BlanketError)) throw error;
  const result = isOptional && error.details["isAbsent"] ? "skipped" : "failed";
  return { result, text: error.message };
}

/** @throws INSTALL_FAILED with the first of the problems */
export function refuse(...problems: readonly (string | false | undefined)[]): void {
  const problem = problems.find(Boolean);
  if (problem) throw failure(problem);
}
