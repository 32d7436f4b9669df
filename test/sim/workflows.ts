import type { Condition } from "../../src/core/group/dependency.ts";

/** Every command that is asked for outputs writes this file. */
export const output = { path: "out.txt", content: "a\nb\nc\n", lines: 3 } as const;

interface StepDocument {
  readonly type?: string;
  readonly command?: string;
  readonly needs?: readonly string[];
  readonly if?: Condition;
  readonly each?: readonly string[] | { readonly step: string; readonly file: string };
  readonly max_parallel?: number;
  readonly max_failures?: number;
  readonly outputs?: readonly string[];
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
} as const satisfies Record<string, { steps: Record<string, StepDocument> }>;

export type Workflow = keyof typeof workflows;

export const workflowNames = Object.keys(workflows) as readonly Workflow[];

/** What the judge must know about a step. */
export interface SimStep {
  readonly name: string;
  readonly needs: readonly string[];
  readonly condition: Condition;
  /** The number of its members. */
  readonly total: number;
  readonly maxParallel: number;
  readonly maxFailures: number;
}

export function stepsOf(type: string): readonly SimStep[] {
  return Object.entries<StepDocument>(workflows[type as Workflow].steps).map(([name, step]) => {
    const { needs = [], each = [""] } = step;
    return {
      name,
      needs: "step" in each ? [...needs, each.step] : needs,
      condition: step.if ?? "success",
      total: "step" in each ? output.lines : each.length,
      maxParallel: step.max_parallel ?? Infinity,
      maxFailures: step.max_failures ?? Infinity,
    };
  });
}
