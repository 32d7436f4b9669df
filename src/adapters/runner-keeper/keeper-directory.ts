import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { countOf, fieldsOf, LineFault, runNameOf } from "../../contract/keeper/line-fields.ts";
import { limits } from "../../core/limits.ts";
import { attemptKey } from "../../core/store/journal.ts";

/** The keeper's usual directory. Further keepers use `keeper.2`, `keeper.3` and so on. */
export const usualName = "keeper";

/** Names of the further keeper directories in a data directory. */
export function furtherNames(dataDirectory: string): readonly string[] {
  const names = ifExists(() => readdirSync(dataDirectory)) ?? [];
  return names.filter((name) => /^keeper\.[1-9]\d*$/.test(name)).toSorted();
}

export function unusedName(used: readonly string[]): string {
  let number = 2;
  while (used.includes(`${usualName}.${number}`)) number += 1;
  return `${usualName}.${number}`;
}

export type AttemptState = "running" | "ended" | "voided" | "acknowledged";

const stateAfter: ReadonlyMap<unknown, AttemptState> = new Map([
  ["start", "running"],
  ["exit", "ended"],
  ["void", "voided"],
  ["ack", "acknowledged"],
]);

/**
 * The state of each attempt in a keeper's journal, by {@link keyOf}. The journal is read because it
 * exists without a running keeper, and because a 0.1.0 keeper cannot list its runs. A keeper
 * journals an attempt before it starts it, so none is missing.
 */
export function readAttempts(directory: string, now: number): ReadonlyMap<string, AttemptState> {
  const attempts = new Map<string, AttemptState>();
  const text = ifExists(() => readFileSync(join(directory, "journal"), "utf8")) ?? "";
  for (const line of text.split("\n").slice(0, -1)) {
    try {
      const fields = fieldsOf(line);
      const state = stateAfter.get(fields["kind"]);
      if (state === undefined) continue;
      const { id, attempt } = runNameOf(fields);
      const ageMs = fields["at"] === undefined ? 0 : now - countOf(fields, "at");
      const isForgotten = state === "acknowledged" && ageMs >= limits.keeperForgottenMs;
      if (isForgotten) attempts.delete(attemptKey(id, attempt));
      else attempts.set(attemptKey(id, attempt), state);
    } catch (error) {
      // The keeper skips a damaged line too.
      if (!(error instanceof LineFault)) throw error;
    }
  }
  return attempts;
}

function ifExists<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
}
