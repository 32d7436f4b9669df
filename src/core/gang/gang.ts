// A gang: an array whose members start together on distinct nodes. @see docs/protocol.md#gangs

import { BlanketError } from "../errors.ts";
import type { TaskId } from "../ids.ts";
import type { Decided } from "../record/record.ts";
import type { GangTry } from "../spec/gang-try.ts";
import { type TaskSpec, withRequirements } from "../spec/spec.ts";

/** Makes a checked spec a gang of `size` members. @throws FIELD_INVALID */
export function asGang(spec: TaskSpec, size: number): TaskSpec {
  if (spec.workflow !== undefined) {
    const message = `${spec.type} is a workflow, so it cannot run as a gang; set gang = ${size} in one of its steps.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "gang" });
  }
  const items = { kind: "range", ranges: [[0, size - 1, 1]] } as const;
  const array = { items, total: size, isGang: true } as const;
  return withRequirements({ ...spec, array }, [...(spec.requires ?? []), "groups", "gangs"]);
}

/** The gang's current try, unless it has been cancelled, has failed or belongs to an old round. */
export function liveTry({ spec, value }: Decided): GangTry | undefined {
  const { progress, cancelledIn } = spec;
  if (value.phase === "CLOSED" || progress?.round !== value.n || cancelledIn === value.n) {
    return undefined;
  }
  return progress.gang?.stop === undefined ? progress.gang : undefined;
}

/** What a claimed member does at the barrier. `gang` is from `liveTry`. */
export function verdictAtBarrier(
  gang: GangTry | undefined,
  member: TaskId,
  attempt: number,
): "go" | "wait" | "release" {
  const rank = gang?.members.indexOf(member) ?? -1;
  if (gang === undefined || rank < 0) return "release";
  if (gang.go !== undefined) return gang.go[rank]?.attempt === attempt ? "go" : "release";
  return attempt <= (gang.refused[rank] ?? 0) ? "release" : "wait";
}

/** Whether the register has ruled out a "go" for this attempt, so that any node may release it. */
export function neverStarts(decided: Decided, member: TaskId, attempt: number): boolean {
  const gang = decided.spec.progress?.gang;
  if (gang?.go?.[gang.members.indexOf(member)]?.attempt === attempt) return false;
  return verdictAtBarrier(liveTry(decided), member, attempt) === "release";
}
