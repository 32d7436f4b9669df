import type { ArrayLimits, InlineItems } from "../group/array.ts";
import type { Condition } from "../group/dependency.ts";
import type { RetryPolicy } from "../task/spec.ts";
import type { OnLost } from "../task/user-fields.ts";
import type { Environment } from "./environment.ts";
import type { TaskType } from "./task-type.ts";

/** The keys of a step that replace those of the type that it runs. */
export interface StepOverrides {
  readonly timeoutMs?: number;
  readonly priority?: number;
  readonly onLost?: OnLost;
  readonly retry?: RetryPolicy;
  /** Added to the type's. */
  readonly tags: readonly string[];
  readonly outputs: readonly string[];
  /** The step's `environment.default`. The run's own variables take precedence. */
  readonly environment: Environment;
}

export type StepWork =
  /** A command in the workflow's file. `type` has the workflow's name, keys and variables. */
  | { readonly kind: "inline"; readonly type: TaskType }
  | { readonly kind: "type"; readonly name: string; readonly overrides: StepOverrides };

/** A `[steps.NAME]` table. @see docs/workflows.md#workflows */
export interface Step extends ArrayLimits {
  readonly name: string;
  readonly work: StepWork;
  /** Includes the step that `each` names. */
  readonly needs: readonly string[];
  readonly condition: Condition;
  /** Makes the step an array. `output` is a file among the outputs of an earlier step. */
  readonly items?:
    | InlineItems
    | { readonly kind: "output"; readonly step: string; readonly file: string };
  /** An absolute path, in which `{{.NAME}}` stands for a variable. */
  readonly creates?: string;
  /**
   * A sensor that must succeed first. A table with both `wait_for` and work of its own becomes two
   * steps with the same `needs` and condition, and the sensor is named `NAME.wait`.
   */
  readonly sensor?: string;
}
