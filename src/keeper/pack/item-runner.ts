import { readSync, writeSync } from "node:fs";
import { setImmediate, setTimeout } from "node:timers/promises";

import { formatDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import { createMasker } from "../../core/log/masker.ts";
import type { ItemDetails, Manifest } from "../../core/pack/report.ts";
import { createPipeCalls, type PipeCalls } from "../output/pipe-calls.ts";
import type { Koffi } from "../process/posix-spawner.ts";
import { listProcesses, signal, withDescendants } from "../process/processes.ts";
import type { Command } from "../process/spawner.ts";
import { type Child, createChildren } from "./children.ts";

export interface ItemEnd extends ItemDetails {
  readonly kind: "success" | "error" | "timedout" | "stopped";
}

/** Runs one command at a time, and copies its output to this process's own. */
interface ItemRunner {
  /** Resolves once all of the command's processes are gone. */
  run(command: Command): Promise<ItemEnd>;
  /** Writes what the masks held back, and returns the bytes written since the last call. */
  endLogs(): readonly [stdout: number, stderr: number];
  /** Ends early if the pack is stopped. */
  sleepUntil(dueMs: number): Promise<void>;
  isStopping(): boolean;
}

/** The keeper sends TERM to all processes of a pack, but its scan may miss one that is this new. */
const unseenMs = 250;
const waitMsMax = 100;

export function createItemRunner(
  koffi: Koffi,
  manifest: Manifest,
  shared: Command["environment"],
  secrets: readonly string[],
): ItemRunner {
  const calls = createPipeCalls(koffi);
  const [out, err] = [createLog(calls, 1, secrets), createLog(calls, 2, secrets)];
  const children = createChildren(koffi, shared, [out.ends, err.ends]);
  let hasTerm = false;
  const isStopping = (): boolean => hasTerm;
  process.on("SIGTERM", () => (hasTerm = true));

  /** Returns false if `ms` pass first. */
  async function until(child: Child, isMet: () => unknown, ms: number): Promise<boolean> {
    const endMs = performance.now() + ms;
    for (let leftMs = ms; !isMet(); leftMs = endMs - performance.now()) {
      children.wait(child, Math.ceil(Math.max(0, Math.min(leftMs, waitMsMax))));
      out.copy();
      err.copy();
      // Lets the handler of TERM run.
      await setImmediate();
      if (leftMs <= 0) return Boolean(isMet());
    }
    return true;
  }

  /** Returns whether anything had to be killed. */
  async function finish(child: Child, graceMs: number): Promise<boolean> {
    if (await until(child, () => child.isGone, graceMs)) return false;
    do {
      if (!child.exit) signal(-child.pid, "SIGKILL");
      // The runner is a subreaper, so all leftovers become its children.
      const own = listProcesses().processes.filter(({ parent }) => parent === process.pid);
      const answers = new Set(own.map(({ pid }) => signal(pid, "SIGKILL")));
      if (child.exit && answers.has("denied") && answers.size === 1) break;
    } while (!(await until(child, () => child.isGone, waitMsMax)));
    return true;
  }

  async function run(command: Command): Promise<ItemEnd> {
    const { timeoutMs, killGraceMs } = manifest;
    const [child, startMs] = [children.start(command), performance.now()];
    if (!(await until(child, () => child.exit ?? isStopping(), timeoutMs || Infinity))) {
      terminate(child.pid);
      await finish(child, killGraceMs);
      const reason = `timed out after ${formatDuration(timeoutMs)}`;
      return { kind: "timedout", ...child.exit, reason };
    }
    if (isStopping()) {
      if (!child.exit && performance.now() - startMs < unseenMs) signal(-child.pid, "SIGTERM");
      await finish(child, killGraceMs);
      return { kind: "stopped", ...child.exit };
    }
    const end: ItemEnd = { kind: child.exit?.exitCode === 0 ? "success" : "error", ...child.exit };
    const hasKilled = !child.isGone && (await finish(child, limits.leftoverGraceMs));
    return hasKilled ? { ...end, reason: "killed the processes that it left behind" } : end;
  }

  return {
    run,
    endLogs: () => [out.end(), err.end()],
    async sleepUntil(dueMs) {
      while (!isStopping() && performance.now() < dueMs)
        await setTimeout(Math.min(waitMsMax, Math.max(1, dueMs - performance.now())));
    },
    isStopping,
  };
}

/** Signals the item's group, and its processes that have left it, as `timeout` and `setsid` do. */
function terminate(group: number): void {
  const { processes } = listProcesses();
  const children = processes.filter(({ parent }) => parent === process.pid);
  const found = withDescendants(children, processes);
  const outside = found.filter((one) => one.group !== group).map(({ pid }) => pid);
  for (const target of [-group, ...outside])
    for (const name of ["SIGTERM", "SIGCONT"] as const) signal(target, name);
}

/** Secrets are masked here and not by the keeper, which would shift the bytes that were counted. */
function createLog(calls: PipeCalls, target: number, secrets: readonly string[]) {
  const ends = calls.pipe();
  const [pipe] = ends;
  const buffer = Buffer.allocUnsafe(64 * 1024);
  let masker: ReturnType<typeof createMasker> | undefined;
  let written = 0;
  function copy(): void {
    for (let left = calls.unreadBytes(pipe); left > 0;) {
      const chunk = buffer.subarray(0, readSync(pipe, buffer));
      left -= chunk.length;
      if (secrets.length > 0) masker ??= createMasker(secrets);
      written += writeAll(target, masker?.push(chunk) ?? chunk);
    }
  }
  return {
    ends,
    copy,
    end(): number {
      const bytes = written + (masker ? writeAll(target, masker.end()) : 0);
      [masker, written] = [undefined, 0];
      return bytes;
    },
  };
}

export function writeAll(file: number, bytes: Uint8Array): number {
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done);
  return bytes.length;
}
