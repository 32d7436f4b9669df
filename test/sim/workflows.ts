import type { Condition } from "../../src/core/spec/dependency.ts";

/** Every command that is asked for outputs writes this file. */
export const output = { path: "out.txt", content: "a\nb\nc\n", lines: 3 } as const;

interface StepDocument {
  readonly type?: string;
  readonly command?: string;
  readonly needs?: readonly string[];
  readonly if?: Condition;
  readonly each?:
    | readonly string[]
    | { readonly step: string; readonly file: string }
    | { readonly step: string; readonly files: string }
    | { readonly follow: string };
  readonly max_parallel?: number;
  readonly max_failures?: number;
  readonly outputs?: readonly string[];
  readonly approve?: string;
}

const outputs = [output.path];

/** Workflow types, as their TOML reads. Each step comes after those that it needs. */
export const workflows = {
  diamond: {
    steps: {
      top: { command: "true" },
      left: { type: "again", needs: ["top"] },
      right: { type: "forget", needs: ["top"] },
      bottom: { command: "true", needs: ["left", "right"] },
    },
  },
  guarded: {
    steps: {
      first: { type: "stubborn" },
      second: { command: "true" },
      alarm: { command: "true", needs: ["first", "second"], if: "failure" },
      third: { type: "hasty", needs: ["first", "second"] },
      tidy: { type: "again", needs: ["third"], if: "always" },
    },
  },
  scatter: {
    steps: {
      list: { type: "again", outputs },
      wide: { command: "true", each: { step: "list", file: output.path }, outputs },
      narrow: { type: "stubborn", each: ["a", "b", "c"], max_parallel: 1, outputs },
      gather: { command: "true", needs: ["wide", "narrow"] },
    },
  },
  nested: {
    steps: {
      inner: { type: "diamond" },
      brittle: { type: "forget", each: ["a", "b", "c", "d"], max_parallel: 2, max_failures: 1 },
      last: { command: "true", each: ["a", "b"], needs: ["inner", "brittle"], if: "always" },
    },
  },
  piped: {
    steps: {
      split: { command: "true" },
      part: { command: "true", each: { step: "split", files: "out*" } },
      align: { type: "stubborn", each: ["a", "b", "c"], needs: ["split"], outputs },
      index: { type: "again", each: { follow: "align" }, outputs },
      call: { command: "true", each: { follow: "index" }, max_failures: 1 },
      report: { command: "true", needs: ["call", "part"], if: "always" },
    },
  },
  gated: {
    steps: {
      build: { type: "again" },
      deploy: { command: "true", needs: ["build"], approve: "Deploy?" },
      spread: { command: "true", each: ["a", "b"], approve: "Spread?" },
      notify: { command: "true", needs: ["deploy", "spread"], if: "always" },
    },
  },
  staged: {
    steps: { site: { type: "gated" }, announce: { command: "true", needs: ["site"] } },
  },
  solo: {
    max_runs: 1,
    steps: { stop: { command: "true" }, start: { command: "true", needs: ["stop"] } },
  },
} as const satisfies Record<string, { max_runs?: number; steps: Record<string, StepDocument> }>;

export type Workflow = keyof typeof workflows;

export const workflowNames = Object.keys(workflows) as readonly Workflow[];

/** Users submit these only in the seeds in which they answer questions. */
export const gatedWorkflows: readonly Workflow[] = ["gated", "staged"];

/**
 * Those that users submit at random. Only a story has `solo`, so that its pool is never damaged.
 */
export const commonWorkflows = workflowNames.filter(
  (name) => name !== "solo" && !gatedWorkflows.includes(name),
);

/** What the judge must know about a step. */
export interface SimStep {
  readonly name: string;
  readonly needs: readonly string[];
  /** The array whose members it waits for one by one. It is not among `needs`. */
  readonly follows?: string;
  readonly condition: Condition;
  /** The number of its members. */
  readonly total: number;
  readonly maxParallel: number;
  readonly maxFailures: number;
  readonly needsApproval?: boolean;
}

/** The steps of `makerToml`. No machine has a file for it. */
const maker = { steps: { make: { command: "true" } } };

export function stepsOf(type: string): readonly SimStep[] {
  const steps: Record<string, StepDocument> = { ...workflows, maker }[type as Workflow].steps;
  function totalOf({ each = [""] }: StepDocument): number {
    if ("follow" in each) return totalOf(steps[each.follow]);
    if ("step" in each) return "file" in each ? output.lines : 1;
    return each.length;
  }
  return Object.entries(steps).map(([name, step]) => {
    const { needs = [], each = [] } = step;
    return {
      name,
      needs: "step" in each ? [...needs, each.step] : needs,
      ...("follow" in each && { follows: each.follow }),
      condition: step.if ?? "success",
      total: totalOf(step),
      maxParallel: step.max_parallel ?? Infinity,
      maxFailures: step.max_failures ?? Infinity,
      needsApproval: step.approve !== undefined,
    };
  });
}
