import { execFile } from "node:child_process";

import { backoffMs } from "../../core/backoff.ts";
import type { Clock } from "../../ports/clock.ts";
import { type Host, type Runtime, variablesOf } from "./runtime.ts";

/** Whether the Docker engine answers. The other runtimes have no service. */
export interface EngineHealth {
  /** As of the last check, so that a task's start waits for none. */
  problem(): string | undefined;
  /** Checks now, and then from time to time. */
  check(): Promise<string | undefined>;
}

const answerMsMax = 20_000;
const checkEveryMs = 60_000;
/** An engine that has only just failed is probably restarting. */
const recheckMs = { first: 1_000, max: 15_000 };

export function createEngineHealth(
  clock: Clock,
  host: Host,
  runtime: Runtime,
  changed: () => void,
): EngineHealth {
  let problem: string | undefined;
  let rechecks = 0;
  let cancel: (() => void) | undefined;
  let checking: Promise<string | undefined> | undefined;

  async function checkOnce(): Promise<string | undefined> {
    cancel?.();
    const before = problem;
    problem = await ask(host, runtime);
    checking = undefined;
    rechecks = before === undefined ? 0 : rechecks + 1;
    const waitMs = problem === undefined ? checkEveryMs : backoffMs(recheckMs, rechecks);
    cancel = clock.after(waitMs, () => void check());
    if (problem !== before) changed();
    return problem;
  }

  const check = (): Promise<string | undefined> => (checking ??= checkOnce());
  return { problem: () => problem, check };
}

function ask(host: Host, { program }: Runtime): Promise<string | undefined> {
  const options = { env: variablesOf(host, /^(?!BLANKET_)/), cwd: "/", timeout: answerMsMax };
  return new Promise((resolve) => {
    execFile(program, ["version", "--format={{.Server.Version}}"], options, (error, _, stderr) => {
      if (error === null) return resolve(undefined);
      const words =
        stderr
          .trim()
          .split("\n")
          .at(-1)
          ?.replace(/: Get "http.*/, "") || "no answer";
      resolve(
        /permission denied/i.test(words)
          ? `the node's user may not use the Docker engine; add it to the group docker (${words})`
          : `the Docker engine does not answer: ${words}`,
      );
    });
  });
}
