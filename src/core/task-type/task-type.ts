import type { NotifyRule } from "../notify/rule.ts";
import type { ScheduleDefinition } from "../schedule/schedule.ts";
import type { RetentionRule } from "../task/retention.ts";
import type { RetryPolicy } from "../task/spec.ts";
import type { OnLost } from "../task/user-fields.ts";
import type { Step } from "./step.ts";
import type { Template } from "./template.ts";

/** The declared `type` of a variable. */
export type VariableKind = "string" | "integer" | "number" | "boolean";

/** A variable that a task type declares. */
export interface Variable {
  readonly name: string;
  /** The default value; set only if `presence` is `default`. */
  readonly value?: string;
  readonly description?: string;
  readonly kind: VariableKind;
  readonly presence: "default" | "required" | "optional";
}

export interface TypeSchedule {
  readonly name: string;
  readonly definition: ScheduleDefinition;
}

/** The validated contents of one task type file (docs/task-types.md). */
export interface TaskType {
  readonly name: string;
  readonly command: Template;
  /** `bash`, or any program that can be run as `X -c command`. */
  readonly executor: string;
  /** 0 means none. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  /** Sorted and deduplicated. */
  readonly tags: readonly string[];
  readonly priority: number;
  readonly description: string;
  readonly documentation: string;
  readonly variables: readonly Variable[];
  /** The names of the secrets that its tasks get as variables. */
  readonly secrets: readonly string[];
  /** A task may set only the declared variables. */
  readonly isStrict?: true;
  /** Each glob is relative to the type file. The destination directory defaults to `.`. */
  readonly filesToInclude: readonly (readonly [glob: string, destination: string])[];
  readonly onLost: OnLost;
  readonly retry: RetryPolicy;
  readonly retention: RetentionRule;
  /** The `[[schedule]]` tables, absent if there are none. Only a cluster type's take effect. */
  readonly schedules?: readonly TypeSchedule[];
  readonly notify?: NotifyRule;
  /** Globs of the files that dependents receive. Absent if there are none. */
  readonly outputs?: readonly string[];
  /** Set in a workflow, whose own command is empty. Each step comes after those that it needs. */
  readonly steps?: readonly Step[];
}

/** A problem in a type file. Lines and columns count from 1. */
export interface TypeProblem {
  readonly message: string;
  /** The key path, such as `environment.default[0].name`, if there is one. */
  readonly key?: string;
  readonly line?: number;
  readonly column?: number;
}

/** Formats a problem as `file:line:column: message`, which editors can jump to. */
export function placedProblem(file: string, { line, column, message }: TypeProblem): string {
  const place = [file, line, column].filter((part) => part !== undefined);
  return `${place.join(":")}: ${message}`;
}
