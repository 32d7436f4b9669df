import type { ArrayLimits, ArraySpec, StepItems } from "../spec/array.ts";
import type { StepCondition } from "../spec/dependency.ts";
import type { FileReference } from "../spec/file-reference.ts";
import { noRetry, type TaskSpec } from "../spec/spec.ts";
import { memberFields, pickUserFields } from "../spec/user-fields.ts";
import type { Environment } from "../task-type/environment.ts";
import type { StepControls } from "../task-type/step-controls.ts";
import type { Renumbering } from "./moves.ts";

/** A step with its task type resolved. Steps refer to each other by their number in the plan. */
export interface PlanStep extends ArrayLimits, StepControls {
  /** Empty in the single step of an array. */
  readonly name: string;
  readonly needs: readonly number[];
  readonly condition: StepCondition;
  /** A further step that must succeed first. */
  readonly sensor?: number;
  readonly items?: ArraySpec["items"] | StepItems<number>;
  /** The spec of its members, without the group's variables and uploads. */
  readonly spec: TaskSpec;
  /** With `uses` or a strict type: the only variables of the group that its members get. */
  readonly declared?: readonly string[];
  /** Changes with anything that could change its result, except variables and items. */
  readonly digest?: string;
  /** A short hash of each key, `$VARIABLE` and `/file` in `digest`, to name what has changed. */
  readonly parts?: Readonly<Record<string, string>>;
  /** The arrays whose members it waits for one by one: the one that it follows, and so on. */
  readonly follows?: readonly number[];
  /** The steps above it whose results or files it names. */
  readonly reads?: readonly number[];
  /** Those of them that `creates` may skip, although it has no other value for what it names. */
  readonly reliesOn?: readonly number[];
  /** It runs on the node that ran this step. */
  readonly sameNodeAs?: number;
  /** The defaults of its variables, if it has a key that reads them. */
  readonly defaults?: Environment;
  /** The workflow's included files, in the first step and wherever items or `uses` need them. */
  readonly includes?: readonly FileReference[];
  /** Set in an array whose text does not name `BLANKET_INDEX`. A retry searches its files. */
  readonly ignoresIndex?: true;
  /** If its items are a table, the first row must have one of these names. */
  readonly headerNames?: readonly string[];
  /** In a batch: the variables that its command reads, which no column can set. */
  readonly variablesRead?: readonly string[];
  /** Oldest first. They belong to one run, so they are added when the plan is read. */
  readonly renumberings?: readonly Renumbering[];
}

/**
 * The steps of a group, each after those that it needs. A workflow's plan is fixed at submission
 * and stored as a blob, so a run does not depend on the node that accepted it.
 */
export type Plan = readonly PlanStep[];

/** An array is a plan of one step, whose members are copies of the group. */
export function arrayPlan(group: TaskSpec, stored: ArraySpec): Plan {
  const { total: _total, itemCount: _itemCount, isGang, ...array } = stored;
  const { type, priority, onLost, retry, retention, submittedBy, workflow, requires } = group;
  const spec = {
    ...pickUserFields(group, memberFields),
    type,
    priority,
    onLost,
    retry,
    ...(retention && { retention }),
    ...(workflow && { workflow }),
    ...(requires && { requires }),
    ...(group.concurrency && { concurrency: group.concurrency }),
    ...(group.cleanup && { cleanup: group.cleanup }),
    ...(group.step !== undefined && { step: group.step }),
    ...(group.typeVersion !== undefined && { typeVersion: group.typeVersion }),
    ...(group.usesOnly && { usesOnly: true as const }),
    ...(group.optionalOutputs && { optionalOutputs: group.optionalOutputs }),
    submittedBy,
    environment: {},
    tags: [],
    files: [],
  };
  // A gang is retried as a whole.
  const own = isGang ? { ...spec, retry: noRetry, retries: 0 } : spec;
  return [{ ...array, name: "", needs: [], condition: "success", spec: own }];
}

/** The prefix of the variables that carry the results of a step or dependency. */
export function variablePrefix(name: string): string {
  const prefix = `${name.toUpperCase().replaceAll(/[^A-Z0-9]/g, "_")}_`;
  // `BLANKET_` variables are the node's own.
  return /^(\d|BLANKET_)/.test(prefix) ? `_${prefix}` : prefix;
}
