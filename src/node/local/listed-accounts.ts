import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { findAccount } from "../../config/accounts.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { execPrefix } from "../../core/stream/request.ts";
import { errorMessage } from "../../engine/base/session.ts";
import type { Accounts, LocalAccount } from "../../ports/accounts.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Runner, RunRequest } from "../../ports/runner.ts";
import type { LocalUsers } from "./local-users.ts";
import { cachedLookup } from "./user-cache.ts";

interface ListedAccountsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly runner: Runner;
}

/** Undefined without the setting `accounts`. */
export function createListedAccounts(
  { clock, log, runner }: ListedAccountsDeps,
  { isListed, taskUser }: LocalUsers,
): Accounts | undefined {
  if (isListed === undefined) return undefined;

  async function lookUp(name: string): Promise<LocalAccount | undefined> {
    try {
      const account = await findAccount(name);
      // getent also takes a uid, which is another person's on another machine.
      return account?.name === name && isListed?.(account) ? account : undefined;
    } catch (error) {
      log.warn("could not look up an account", { account: name, error });
      return undefined;
    }
  }

  const find = cachedLookup(clock, lookUp);

  /** `question` completes "cannot check as NAME". */
  async function probeAs(
    name: string | undefined,
    question: string,
    paths: readonly string[],
    script: string,
  ) {
    const account = name === undefined ? undefined : await find(name);
    try {
      if (account?.name !== name) throw new Error("this node has no such account");
      return await probe(runner, account, paths, script);
    } catch (error) {
      const message = `cannot check as ${name ?? "task_user"} ${question}: ${errorMessage(error)}`;
      throw new BlanketError("STORE_UNAVAILABLE", message, { path: paths[0] ?? "" }, error);
    }
  }

  return {
    taskUser,
    find,
    async seesAny(name, paths) {
      const question = `whether ${paths[0]?.slice(0, 200)} exists`;
      const script = paths.map((_path, index) => `[ -e "$P${index}" ]`).join(" || ");
      return (await probeAs(name, question, paths, script)) !== undefined;
    },
    async readStart(name, path, bytesMax) {
      const script = `[ -f "$P0" ] && command -p head -c ${bytesMax} <"$P0"`;
      return (await probeAs(name, `what ${path.slice(0, 200)} contains`, [path], script)) ?? "";
    },
  };
}

/** No program in front of the shell exits with this code. */
const scriptFailed = 3;
const keeperPollMs = 20;

/**
 * The output of a script that finds the paths in `$P0` and so on, or undefined if it fails.
 * The keeper starts the shell, because a child of the daemon would inherit the store's open files.
 * The paths are variables, which `ps` does not show to others.
 */
async function probe(
  runner: Runner,
  account: LocalAccount | undefined,
  paths: readonly string[],
  script: string,
): Promise<string | undefined> {
  const environment = Object.fromEntries(paths.map((path, index) => [`P${index}`, path]));
  const name = { id: `${execPrefix}${randomBytes(8).toString("hex")}` as TaskId, attempt: 1 };
  const start: RunRequest = {
    ...name,
    ...(account && { account }),
    argv: ["/bin/sh", "-c", `${script} || exit ${scriptFailed}`],
    environment,
    directory: "/",
    timeoutMs: 0,
    killGraceMs: 0,
    io: { isInteractive: true },
  };
  // The keeper kills the shell when the stream closes.
  const signal = AbortSignal.timeout(limits.accountLookupMsMax);
  // A node claims tasks while its keeper is still starting.
  while (!runner.status().connected) await delay(keeperPollMs, undefined, { signal });
  const link = await runner.open?.({ ...name, start }, signal);
  const output: Uint8Array[] = [];
  for await (const frame of link?.frames ?? []) {
    if (frame.kind === "data") output.push(frame.bytes);
    if (frame.kind !== "exit") continue;
    if (frame.exitCode === 0) return Buffer.concat(output).toString();
    if (frame.exitCode === scriptFailed) return undefined;
    throw new Error(frame.reason ?? "the shell failed");
  }
  throw new Error("the file system did not answer");
}
