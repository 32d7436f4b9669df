import { createHash } from "node:crypto";
import { statSync } from "node:fs";
import { open } from "node:fs/promises";

import { errnoOf } from "../../../core/errors.ts";
import type { Clock } from "../../../ports/clock.ts";
import { readChunks } from "./read-chunks.ts";

/** Compares blobs with their hashes, and remembers the result while a file is not touched. */
export interface Checks {
  /** Undefined if there is no such blob. */
  isIntact(sha256: string): Promise<boolean | undefined>;
  /** The blob has just been hashed. */
  trust(sha256: string): void;
  /** Runs a change that leaves the content alone. It blocks, so no check can see it half done. */
  across(sha256: string, change: () => void): void;
  /** Forgets old results, because a disk can damage a file without changing its times. */
  expire(): void;
}

const trustMs = 24 * 3_600_000;
const resultsMax = 10_000;

export function createChecks(clock: Clock, pathOf: (sha256: string) => string): Checks {
  const results = new Map<string, { stamp: string; at: number; isIntact: Promise<boolean> }>();

  function stampOf(sha256: string): string | undefined {
    const found = statSync(pathOf(sha256), { throwIfNoEntry: false });
    return found && `${found.size} ${found.ctimeMs}`;
  }

  function remember(sha256: string, isIntact: Promise<boolean>): Promise<boolean> {
    if (results.size >= resultsMax) results.clear();
    results.set(sha256, { stamp: stampOf(sha256) ?? "", at: clock.monotonic(), isIntact });
    isIntact.catch(() => results.delete(sha256));
    return isIntact;
  }

  return {
    async isIntact(sha256) {
      const [stamp, known] = [stampOf(sha256), results.get(sha256)];
      if (stamp === undefined) return undefined;
      return known?.stamp === stamp
        ? known.isIntact
        : remember(sha256, hasHash(pathOf(sha256), sha256));
    },
    trust: (sha256) => void remember(sha256, Promise.resolve(true)),
    across(sha256, change) {
      const known = results.get(sha256);
      const isCurrent = known !== undefined && known.stamp === stampOf(sha256);
      change();
      if (isCurrent) known.stamp = stampOf(sha256) ?? "";
    },
    expire() {
      const oldest = clock.monotonic() - trustMs;
      for (const [sha256, { at }] of results) if (at < oldest) results.delete(sha256);
    },
  };
}

async function hasHash(path: string, sha256: string): Promise<boolean> {
  const handle = await open(path);
  try {
    const hash = createHash("sha256");
    for await (const chunk of readChunks(handle)) hash.update(chunk);
    return hash.digest("hex") === sha256;
  } catch (error) {
    if (errnoOf(error) === "EIO") return false;
    throw error;
  } finally {
    await handle.close();
  }
}
