import type { FileReference, OnLost } from "./spec.ts";

/** A submission that has passed schema validation only. Times are in unix milliseconds. */
export interface Submission {
  readonly type: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly tags: readonly string[];
  readonly key?: string;
  readonly priority?: number;
  readonly notBefore?: number;
  readonly expires?: number;
  /** 0 means none. */
  readonly timeoutMs?: number;
  readonly onLost?: OnLost;
  /** Uploads, whose content is already stored. */
  readonly files: readonly FileReference[];
}
