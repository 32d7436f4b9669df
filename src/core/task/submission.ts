import type { Requirements } from "../features.ts";
import type { FileReference } from "./spec.ts";
import type { UserFields } from "./user-fields.ts";

/** A submission that has passed schema validation only. Times are in unix milliseconds. */
export interface Submission extends Partial<UserFields>, Requirements {
  readonly type: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly tags: readonly string[];
  readonly key?: string;
  /** Uploads, whose content is already stored. */
  readonly files: readonly FileReference[];
}
