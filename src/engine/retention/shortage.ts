// What a node deletes when it is short of disk space. @see docs/disk-space.md

import { isDiskLow, roomBytes } from "../../core/health/disk.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import type { MakeRoom } from "../files/make-room.ts";
import type { Health } from "../health/health.ts";
import {
  environmentsOfEndedTasks,
  type ExpendableDeps,
  filesOfOlderRuns,
  type Freeing,
  unusedBlobs,
  uploadsOfOldTasks,
} from "./expendable.ts";

/** What matters least comes first. None of it is the only copy of a result that stays. */
function inOrder(deps: ShortageDeps): readonly (readonly [what: string, free: Freeing])[] {
  return [
    ["unused uploads and superseded checkpoints", unusedBlobs(deps)],
    ["spare copies of data sets", deps.dropSpareData],
    ["virtual environments of ended tasks", environmentsOfEndedTasks(deps)],
    ["uploads of old tasks", uploadsOfOldTasks(deps)],
    ["files of older runs of schedules", filesOfOlderRuns(deps)],
  ];
}

interface ShortageDeps extends ExpendableDeps {
  readonly health: Health;
  readonly picker: Picker;
  readonly runs: Runs;
  readonly dropSpareData: Freeing;
}

/** Watches the free space, and frees some as soon as the node is short of it. */
export interface Shortage extends Loop, Resettable {
  readonly makeRoom: MakeRoom;
}

/** A check is one system call. It is more frequent while running tasks have little room. */
const checkMs = { usual: 2_000, tight: 200 };
/** If there was too little to delete, it looks again: soon if records have changed since. */
const retryMs = { changed: 2_000, unchanged: 10 * 60_000 };

export function createShortage(deps: ShortageDeps): Shortage {
  const { ports, session, health, picker, runs, localResults } = deps;
  const { clock } = ports;
  const steps = inOrder(deps);
  const turns = createKeyedQueue<"free">();
  let changes = 0;
  let failed: { readonly at: number; readonly changes: number } | undefined;
  let cancel: (() => void) | undefined;

  const makeRoom: MakeRoom = (bytes) =>
    turns.run("free", async () => {
      const hasRoom = await free(deps, steps, bytes, () => cancel === undefined);
      health.diskGate.check();
      return hasRoom;
    });

  function isDue(): boolean {
    if (!session.isShortOfSpace || turns.isBusy("free") || !localResults.areKnown()) return false;
    if (failed === undefined) return true;
    const waitMs = failed.changes === changes ? retryMs.unchanged : retryMs.changed;
    return clock.monotonic() - failed.at >= waitMs;
  }

  async function relieve(): Promise<void> {
    const before = changes;
    await makeRoom(0);
    failed = session.isShortOfSpace ? { at: clock.monotonic(), changes: before } : undefined;
  }

  function checkIn(delayMs: number): void {
    cancel?.();
    cancel = clock.after(delayMs, () => {
      health.diskGate.check();
      if (isDue()) void relieve();
      const isTight = runs.count() > 0 && isDiskLow(ports.host().disk);
      checkIn(isTight ? checkMs.tight : checkMs.usual);
    });
  }

  deps.replica.onPublished(() => void (changes += 1));
  health.diskGate.onChange(() => {
    failed = undefined;
    if (cancel === undefined) return;
    checkIn(0);
    // Not at once, because the gate also closes in the middle of an attempt's end.
    clock.after(0, picker.pick);
  });

  return {
    makeRoom,
    start() {
      health.diskGate.check();
      checkIn(checkMs.tight);
    },
    stop() {
      cancel?.();
      cancel = undefined;
    },
    // The store has recovered, so more can be deleted than without it.
    reset: () => void (changes += 1),
  };
}

/** Stops as soon as `bytes` can be written without a shortage, and returns whether they can. */
async function free(
  { ports, localResults }: ShortageDeps,
  steps: ReturnType<typeof inOrder>,
  bytes: number,
  isStopped: () => boolean,
): Promise<boolean> {
  const { disk } = ports.host(0);
  // Nothing is deleted for a file that would not even fit the empty disk.
  if (bytes > roomBytes({ ...disk, freeBytes: disk.totalBytes })) return false;
  let freedBytes = 0;
  // Btrfs and ZFS report freed space only seconds later.
  const missingBytes = (): number =>
    bytes - Math.max(roomBytes(ports.host(0).disk), roomBytes(disk) + freedBytes);
  const isOver = (): boolean => missingBytes() <= 0 || isStopped() || !localResults.areKnown();
  for (const [what, step] of steps) {
    if (isOver()) break;
    try {
      for await (const freed of step(missingBytes)) {
        freedBytes += freed;
        if (isOver()) break;
      }
    } catch (error) {
      ports.log.warn("failed to free disk space", { what, error });
    }
  }
  return missingBytes() <= 0;
}
