import type { TypeDriver } from "../driver/choice.ts";
import type { GpuOptions } from "../resources/gpu-options.ts";
import type { OomPolicy } from "../resources/oom-policy.ts";
import type { Resources } from "../resources/resources.ts";
import type { ArrayLimits, InlineItems, StepItems } from "../spec/array.ts";
import type { CleanupRule } from "../spec/cleanup-rule.ts";
import type { StepCondition } from "../spec/dependency.ts";
import type { NotifyRule } from "../spec/notify-rule.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import type { RetentionRule } from "../spec/retention.ts";
import type { ScheduleDefinition } from "../spec/schedule-definition.ts";
import type { RetryPolicy } from "../spec/spec.ts";
import type { OnLost, UserFields } from "../spec/user-fields.ts";
import type { Hook } from "./hook-table.ts";
import type { StepControls } from "./step-controls.ts";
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
  /** Applies only when the schedule is created. */
  readonly startsPaused?: boolean;
  /** It may take over a schedule of its name that no type has. */
  readonly adopts?: boolean;
}

/** The `[cleanup]` table. */
interface TypeCleanup extends CleanupRule {
  readonly command: Template;
  /** 0 means none. */
  readonly timeoutMs: number;
}

/** The validated contents of one task type file (docs/task-type-keys.md). */
export interface TaskType
  extends TypeDriver, GpuOptions, Pick<UserFields, "cwd" | "labels" | "data"> {
  readonly name: string;
  readonly command: Template;
  /** `bash`, or any program that can be run as `X -c command`. */
  readonly executor: string;
  /** The file says `executor = "bash"`, and does not just have that default. */
  readonly namesBash?: true;
  /** The file names `bash`, so a container must not fall back to `sh`. */
  readonly requiresBash?: true;
  /** Its commands run with `set -euo pipefail`. */
  readonly isStrictShell?: boolean;
  readonly oomPolicy?: OomPolicy;
  readonly preemptible?: boolean;
  readonly tty?: boolean;
  /** `NAME` or `NAME=NUMBER`. */
  readonly ports?: readonly string[];
  /** 0 means none. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  readonly checkpointPaths?: readonly string[];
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
  /** Its own table says `attempts = 1`, so no option of a workflow run may repeat it. */
  readonly forbidsRetries?: boolean;
  readonly concurrency?: PoolRule;
  readonly cleanup?: TypeCleanup;
  readonly retention: RetentionRule;
  /** The `[[schedule]]` tables, absent if there are none. Only a cluster type's take effect. */
  readonly schedules?: readonly TypeSchedule[];
  /** The `[[hook]]` tables. Only a cluster type's take effect. */
  readonly hooks?: readonly Hook[];
  readonly notify?: NotifyRule;
  /** Globs of the files that dependents receive. Absent if there are none. */
  readonly outputs?: readonly string[];
  /** Those of `outputs` that need not match a file. */
  readonly optionalOutputs?: readonly string[];
  /** Absent if there are none. */
  readonly resources?: Resources;
  /** Set in a workflow, whose own command is empty. Each step comes after those that it needs. */
  readonly steps?: readonly Step[];
  readonly runTimeoutMs?: number;
  readonly maxRuns?: number;
}

/** The keys of a step that replace those of the type that it runs. */
export interface StepOverrides extends GpuOptions, Pick<UserFields, "cwd" | "labels" | "data"> {
  readonly preemptible?: boolean;
  readonly timeoutMs?: number;
  readonly priority?: number;
  readonly onLost?: OnLost;
  readonly retry?: RetryPolicy;
  readonly forbidsRetries?: boolean;
  /** Only for a type that has none. */
  readonly concurrency?: PoolRule;
  /** Each key replaces the type's. */
  readonly resources?: Resources;
  readonly driver?: string;
  readonly image?: string;
  /** Added to the type's. */
  readonly tags: readonly string[];
  readonly outputs: readonly string[];
  readonly optionalOutputs?: readonly string[];
  /** The step's `environment.default`. The run's own variables take precedence. */
  readonly environment: Readonly<Record<string, string>>;
}

export type StepWork =
  /** A command in the workflow's file. `type` has the workflow's name, keys and variables. */
  | { readonly kind: "inline"; readonly type: TaskType }
  | { readonly kind: "type"; readonly name: string; readonly overrides: StepOverrides };

/** A `[steps.NAME]` table. @see docs/workflows.md */
export interface Step extends ArrayLimits, StepControls {
  readonly name: string;
  readonly work: StepWork;
  /** Includes the steps that `each` and `same_node_as` name. */
  readonly needs: readonly string[];
  readonly condition: StepCondition;
  /** Makes the step an array. */
  readonly items?: InlineItems | StepItems<string>;
  readonly sameNodeAs?: string;
  /** Runs the step as a gang on this many nodes. */
  readonly gang?: number;
  /** An absolute path, in which `{{.NAME}}` stands for a variable. */
  readonly creates?: string;
  /**
   * A sensor that must succeed first. A table with both `wait_for` and work of its own becomes two
   * steps with the same `needs` and condition, and the sensor is named `NAME.wait`.
   */
  readonly sensor?: string;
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
