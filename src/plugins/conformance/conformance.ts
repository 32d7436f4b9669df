import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { PluginKind } from "../../core/plugin/plugin.ts";
import type { PluginLaunch } from "../child.ts";
import type { Session } from "../session.ts";
import { demand, startSubject, type Check, type Subject } from "./check.ts";
import { driverChecks } from "./driver.ts";
import { queueChecks } from "./queue.ts";
import { storeChecks } from "./store.ts";

/** The checks of each kind, which follow those of all kinds. */
const checksOfKind: Readonly<Record<PluginKind, readonly Check[]>> = {
  driver: driverChecks,
  queue: queueChecks,
  store: storeChecks,
};

const handshake: Check = {
  name: "answers hello with its protocol and kind",
  run: async (subject) => {
    await subject.start();
  },
};

const commonChecks: readonly Check[] = [
  handshake,
  {
    name: "answers ping, and ignores unknown parameters",
    run: async (subject) => {
      await (await subject.start()).call("ping", { later: true });
    },
  },
  {
    name: "answers an unknown method with an error",
    async run(subject) {
      const reply = await (await subject.start()).session.call("no_such_method");
      if (reply.kind === "down") throw new Error(reply.cause);
      demand(reply.kind === "error", "answered no_such_method with a result");
    },
  },
  {
    name: "exits when stdin closes",
    async run(subject) {
      const cause = await (await subject.start()).session.close(subject.launch.timeoutMs);
      demand(cause.startsWith("exited with code 0"), cause);
    },
  },
];

export interface CheckResult {
  readonly check: string;
  readonly result: "ok" | "failed" | "skipped";
  /** Why it failed or was skipped. */
  readonly detail?: string;
}

export type Candidate = Omit<PluginLaunch, "dataDirectory">;

export function checksOf(kind: PluginKind): readonly Check[] {
  return [...commonChecks, ...checksOfKind[kind]];
}

/** Runs the checks one after another, and yields each result. */
export async function* testPlugin(candidate: Candidate): AsyncGenerator<CheckResult> {
  let isUsable = true;
  for (const check of checksOf(candidate.kind)) {
    const result: CheckResult = isUsable
      ? await runCheck(check, candidate)
      : { check: check.name, result: "skipped", detail: "the handshake failed" };
    if (check === handshake) isUsable = result.result === "ok";
    yield result;
  }
}

export async function runCheck(check: Check, candidate: Candidate): Promise<CheckResult> {
  const root = mkdtempSync(join(tmpdir(), "blanket-plugin-test-"));
  const launch = { ...candidate, dataDirectory: join(root, "plugin") };
  const sessions: Session[] = [];
  const subject: Subject = {
    launch,
    scratch: join(root, "scratch"),
    start: (listener = {}) => startSubject(launch, listener, (each) => sessions.push(each)),
  };
  mkdirSync(subject.scratch);
  try {
    const { skipped } = (await check.run(subject)) ?? {};
    return skipped === undefined
      ? { check: check.name, result: "ok" }
      : { check: check.name, result: "skipped", detail: skipped };
  } catch (error) {
    return { check: check.name, result: "failed", detail: (error as Error).message };
  } finally {
    for (const session of sessions) session.fail("was killed by the test");
    await Promise.all(sessions.map(({ ended }) => ended));
    rmSync(root, { recursive: true, force: true, maxRetries: 3 });
  }
}
