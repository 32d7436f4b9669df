import { createHmac } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { formsToMask, maskText } from "../../core/log/masker.ts";
import type { DriverRequest, JournaledAttempt } from "../../ports/driver.ts";
import type { SecretValues } from "./logs.ts";

/**
 * Lets the next daemon go on masking an attempt's output. A note has the names of the secrets and a
 * digest of their values, which shows whether the current values are still the attempt's.
 */
export interface SecretNotes {
  /** @throws if the note cannot be written */
  keep(key: string, request: DriverRequest): readonly string[];
  recall(key: string, attempt: JournaledAttempt, hidden: readonly string[]): SecretValues;
  drop(key: string): void;
  /** Masks the secrets of all recent attempts. */
  mask(text: string): string;
}

const formsMax = 1_000;

export function createSecretNotes(directory: string): SecretNotes {
  let forms: readonly string[] = [];

  function remember(values: readonly string[]): readonly string[] {
    if (values.length === 0) return values;
    forms = [...new Set([...values.flatMap(formsToMask), ...forms])].slice(0, formsMax);
    return values;
  }

  return {
    keep(key, { masked = [], hidden = [], environment }) {
      if (masked.length === 0) return remember(hidden);
      const values = masked.map((name) => environment[name] ?? "");
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      const note = [digestOf(key, values), ...masked].join("\n");
      writeFileSync(join(directory, key), note, { mode: 0o600, flush: true });
      return remember([...values, ...hidden]);
    },
    recall(key, attempt, hidden) {
      try {
        const [digest, ...names] = readFileSync(join(directory, key), "utf8").split("\n");
        const values = names.map((name) => attempt.secret?.(name) ?? "");
        return digest === digestOf(key, values) ? remember([...values, ...hidden]) : undefined;
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === "ENOENT" ? remember(hidden) : undefined;
      }
    },
    drop(key) {
      try {
        rmSync(join(directory, key));
      } catch {
        // A note that stays takes a few bytes, and its key is never used again.
      }
    },
    mask: (text) => maskText(text, forms),
  };
}

function digestOf(key: string, values: readonly string[]): string {
  return createHmac("sha256", key).update(JSON.stringify(values)).digest("hex");
}
