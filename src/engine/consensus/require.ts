import type { Hash } from "../../core/ids.ts";
import { specHash, type TaskSpec } from "../../core/spec/spec.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { Decisions } from "./decisions.ts";

interface RequireDeps {
  readonly ports: { readonly hash: Hash };
  readonly decisions: Decisions;
}

/** Each retry follows an amendment that was decided first. */
const triesMax = 8;

/** Changes the spec during attempt `n`, until `change` returns undefined for the decided spec. */
export async function requireDuring(
  { ports, decisions }: RequireDeps,
  task: LiveTask,
  n: number,
  change: (spec: TaskSpec) => TaskSpec | undefined,
): Promise<void> {
  for (let tries = 0; tries < triesMax; tries += 1) {
    const { spec: before, value } = task.working.decided;
    const spec = change(before);
    if (spec === undefined) return;
    const hash = specHash(ports.hash, spec);
    const command = { kind: "require", n, rev: value.rev, specHash: hash } as const;
    const result = await decisions.decide(task, { command, content: { hash, spec } });
    if (result.kind !== "decided" || result.applied) return;
    if (task.working.decided.value.rev === value.rev) return;
  }
}
