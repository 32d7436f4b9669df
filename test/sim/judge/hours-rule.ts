import type { Sheet } from "../../../src/core/hours/sheet.ts";
import { attemptKey, type JournalStarting, type RunEnd } from "../../../src/core/store/journal.ts";
import { unreadableEntry } from "../../../src/engine/recovery/recover-attempt.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import type { Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";

interface Attempt {
  readonly entry: JournalStarting;
  /** In true time, with how far the machine's wall clock had jumped by then. */
  start?: { readonly at: number; readonly jumpedMs: number; readonly steadyMs: number };
  ranMs?: number;
}

/** For rounding, and for the time that the keeper takes to notice a start or an end. */
const toleranceMs = 20;

const totalOf = (sheet: Sheet | undefined) => sheet?.cpuMs.reduce((a, b) => a + b, 0) ?? 0;

/** An entry that replaces a damaged one has lost its start time, but stands for the same run. */
const isSameStart = (known: JournalStarting, { startedAt }: JournalStarting) =>
  startedAt === known.startedAt || startedAt === unreadableEntry.startedAt;

/** Checks I55: each batch adds exactly the true run time of the attempts that it ends. */
export function createHoursRule({ timeline }: Cluster) {
  const attempts = new Map<string, Attempt>();
  /** The latest version of each sheet on any disk. */
  const newest = new Map<string, Sheet>();
  const find = ({ name }: Machine, { id, attempt }: RunRequest) =>
    attempts.get(`${name} ${attemptKey(id, attempt)}`);

  /** The least and the most that the attempt may add. */
  function boundsOf(machine: Machine, { entry, start, ranMs }: Attempt): [number, number] {
    if (entry.external !== undefined || entry.driver !== undefined) return [0, Infinity];
    if (start === undefined) return [0, 0];
    // A node cannot remove a jump that it did not see between the reports of the start and the end.
    const jumpedMs = machine.clock.jumpedMs() - start.jumpedMs;
    // It measures a jump with its steady clock, whose drift then counts too.
    const driftMs = Math.abs(
      machine.clock.monotonic() - start.steadyMs - timeline.now() + start.at,
    );
    const errorMs = toleranceMs + (jumpedMs > 0 ? jumpedMs + driftMs : 0);
    const { cpus } = entry.charge;
    if (ranMs === undefined) return [0, (timeline.now() - start.at + errorMs) * cpus];
    return [Math.max(0, ranMs - errorMs) * cpus, (ranMs + errorMs) * cpus];
  }

  function followJournal(machine: Machine, operations: readonly StoreOperation[]) {
    const bounds: [number, number][] = [];
    for (const each of operations.filter(({ table }) => table === "journal")) {
      const key = `${machine.name} ${each.key}`;
      const known = attempts.get(key);
      if (each.kind === "delete") {
        if (attempts.delete(key)) bounds.push(boundsOf(machine, known));
      } else if (known === undefined || !isSameStart(known.entry, each.value))
        attempts.set(key, { entry: each.value });
    }
    return bounds;
  }

  return {
    started(machine: Machine, request: RunRequest): void {
      const attempt = find(machine, request);
      const { jumpedMs, monotonic } = machine.clock;
      if (attempt)
        attempt.start = { at: timeline.now(), jumpedMs: jumpedMs(), steadyMs: monotonic() };
    },
    ended(machine: Machine, request: RunRequest, end: RunEnd | undefined): void {
      const attempt = find(machine, request);
      if (attempt?.start && end && end.cause !== "lost")
        attempt.ranMs = timeline.now() - attempt.start.at;
    },
    synced(machine: Machine, operations: readonly StoreOperation[]): string | undefined {
      let addedMs = 0;
      for (const { table, kind, value } of operations) {
        if (table !== "hours" || kind !== "put") continue;
        const before = newest.get(value.id);
        if (value.version < (before?.version ?? 0)) continue;
        if (totalOf(value) < totalOf(before)) return "a total of hours shrinks (I55)";
        addedMs += totalOf(value) - totalOf(before);
        newest.set(value.id, value);
      }
      const bounds = followJournal(machine, operations);
      const least = bounds.reduce((sum, [ms]) => sum + ms, 0);
      const most = bounds.reduce((sum, [, ms]) => sum + ms, 0);
      if (addedMs <= most && (addedMs >= least || admitsLoss(machine))) return undefined;
      return `it counts ${addedMs} ms for attempts that used ${least} to ${most} ms (I55)`;
    },
  };
}

function admitsLoss({ disk, name }: Machine): boolean {
  return disk()
    .rows("hours")
    .some(([, { gap }]) => gap?.cause === "lost" && gap.node === name);
}
