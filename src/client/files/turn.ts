import { mkdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { errnoOf, orUndefined } from "../../core/errors.ts";
import { recordPath } from "./download-record.ts";
import { realPathOf } from "./local-tree.ts";

const pollMs = 20;
/** By then, the id of a process that was killed may belong to another. */
const heldMsMax = 10 * 60_000;
/** A lock is empty until its holder has written to it. */
const emptyMsMax = 10_000;

/** Runs `act` while no other download changes the directory, if the user's state is writable. */
export async function inTurn<T>(
  directory: string,
  signal: AbortSignal | undefined,
  act: () => Promise<T>,
): Promise<T> {
  const lock = orUndefined(() => `${recordPath(realPathOf(directory))}.lock`);
  if (lock === undefined) return act();
  while (isHeld(lock)) await sleep(pollMs, undefined, { signal });
  const renew = () => orUndefined(() => utimesSync(lock, new Date(), new Date()));
  const timer = setInterval(renew, heldMsMax / 10).unref();
  try {
    return await act();
  } finally {
    clearInterval(timer);
    orUndefined(() => rmSync(lock));
  }
}

/** Takes the lock unless another process holds it. */
function isHeld(lock: string): boolean {
  try {
    orUndefined(() => mkdirSync(dirname(lock), { recursive: true, mode: 0o700 }));
    writeFileSync(lock, String(process.pid), { flag: "wx", mode: 0o600 });
    return false;
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") return false;
  }
  try {
    if (isAbandoned(lock)) rmSync(lock);
    return true;
  } catch (error) {
    return errnoOf(error) === "ENOENT";
  }
}

function isAbandoned(lock: string): boolean {
  const ageMs = Math.abs(Date.now() - statSync(lock).mtimeMs);
  const pid = Number(readFileSync(lock, "utf8"));
  if (!(pid > 0)) return ageMs > emptyMsMax;
  return ageMs > heldMsMax || orUndefined(() => process.kill(pid, 0)) === undefined;
}
