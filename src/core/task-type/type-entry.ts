import type { TaskType, TypeProblem } from "./task-type.ts";

/** The current contents of a task type file. */
export interface TypeEntry {
  readonly name: string;
  /** Absolute path. */
  readonly configFile: string;
  /** SHA-256 of the file in hexadecimal; empty if the file could not be read. */
  readonly digest: string;
  /** When this content was first read, in unix milliseconds. */
  readonly loadedAt: number;
  /** The parsed TOML as JSON values, or null if parsing failed. */
  readonly document: Readonly<Record<string, unknown>> | null;
  /** Absent if there are problems. */
  readonly type?: TaskType;
  readonly problems: readonly TypeProblem[];
  /** The type's secrets that this node cannot provide. Absent if there are none. */
  readonly missingSecrets?: readonly string[];
}
