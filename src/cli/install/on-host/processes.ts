// The processes of an installation. They are found by what they hold, so no pid file can go stale.

import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join } from "node:path";

import { until } from "../../../client/retry.ts";
import { orUndefined } from "../../../core/errors.ts";
import { failure } from "../request.ts";
import type { Installation } from "./installation.ts";

export interface Daemon {
  readonly pid: number;
  /** The path of its Node.js, which tells its version. */
  readonly program: string;
}

/** A drained node may take 20 s to hand over. */
const stopMsMax = 60_000;
/** An idle keeper exits a few seconds after its daemon. */
const keeperMsMax = 15_000;

/** The node that has the data directory's database open, whoever started it. */
export function daemonOf({
  config,
}: {
  readonly config: { readonly dataDirectory: string };
}): Daemon | undefined {
  const lock = orUndefined(() => statSync(join(config.dataDirectory, "store/LOCK")));
  const holders = readFileSync("/proc/locks", "utf8").matchAll(/ (\d+) \w+:\w+:(\d+) /g);
  const pid = [...holders]
    .flatMap(([, holder = "", inode]) => (Number(inode) === lock?.ino ? holder : []))
    // Another file system can have the same inode number.
    .find((holder) => commandOf(holder).startsWith("blanket node"));
  return pid === undefined ? undefined : { pid: Number(pid), program: programOf(pid) };
}

export async function stopDaemon(daemon: Daemon | undefined): Promise<void> {
  if (daemon === undefined) return;
  const { pid } = daemon;
  orUndefined(() => process.kill(pid, "SIGTERM"));
  if (await until(() => commandOf(String(pid)) === "", { timeoutMs: stopMsMax })) return;
  throw failure(`its node, process ${pid}, does not stop; end it, and try again.`);
}

/** Resolves to false if a keeper is still running tasks. */
export async function keepersEnded({ prefix, config }: Installation): Promise<boolean> {
  const isKeeper = (pid: string): boolean =>
    programOf(pid).startsWith(`${prefix}/`) &&
    commandOf(pid).split("\0").includes(config.dataDirectory);
  const haveEnded = () => !readdirSync("/proc").some(isKeeper);
  return (await until(haveEnded, { timeoutMs: keeperMsMax })) ?? false;
}

/** Empty once the process has exited. */
function commandOf(pid: string): string {
  return orUndefined(() => readFileSync(`/proc/${pid}/cmdline`, "utf8")) ?? "";
}

function programOf(pid: string): string {
  return orUndefined(() => readlinkSync(`/proc/${pid}/exe`)) ?? "";
}
