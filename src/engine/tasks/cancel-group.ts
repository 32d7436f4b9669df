import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Revisions } from "../../core/register/revision.ts";
import { sleep } from "../../core/sleep.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { type Action, assertRevisionOf, type ChangeTaskDeps, decide } from "./change-task.ts";
import type { Editor } from "./edit.ts";

export interface CancelGroupDeps extends ChangeTaskDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly memberStates: MemberStates;
  readonly startGate: StartGate;
  readonly editor: Editor;
}

const pollMs = 20;
/** Clients time out after 30 s. */
const waitMsMax = 25_000;

/** Closes a group that has no members yet. False if it has, or if it started meanwhile. */
export async function cancelUnstarted(
  deps: CancelGroupDeps,
  task: LiveTask,
  revisions: Revisions,
  action: Action,
): Promise<boolean> {
  const { value, spec } = task.working.decided;
  if (spec.progress !== undefined) return false;
  assertRevisionOf(task.working, revisions);
  const command = { kind: "cancel", at: deps.ports.clock.now(), revisions: [value.rev] } as const;
  const { applied, record } = await decide(deps, task, { command }, action);
  if (applied) deps.picker.withdraw(task.id);
  return (
    applied ||
    (record.decided.value.phase === "OPEN" && cancelUnstarted(deps, task, revisions, action))
  );
}

/**
 * Cancels a group that has started, and waits until its members have stopped. If some are HELD, it
 * passes them to `giveUp`, or else returns at once; the group then closes when they have ended.
 */
export async function cancelGroup(
  deps: CancelGroupDeps,
  id: TaskId,
  revisions: Revisions,
  giveUp?: (member: TaskId) => Promise<unknown>,
): Promise<void> {
  const { clock } = deps.ports;
  await deps.editor.cancelGroup(id, revisions);
  const deadline = clock.monotonic() + waitMsMax;
  while (clock.monotonic() < deadline) {
    const group = deps.replica.live(id)?.published;
    if (group?.decided.value.phase !== "OPEN" || deps.startGate.heldReason(group) !== undefined)
      return;
    const held = heldMembers(deps, group);
    if (held.length > 0 && giveUp === undefined) return;
    await Promise.allSettled(held.map(async (member) => giveUp?.(member)));
    await sleep(clock, pollMs);
  }
}

function heldMembers(deps: CancelGroupDeps, { decided }: TaskRecord): readonly TaskId[] {
  const { progress } = decided.spec;
  return (progress?.active ?? []).flatMap((active) => {
    const member =
      progress && deps.replica.live(deps.memberStates.idOf(progress, active))?.published;
    if (!member || member.forced || member.decided.value.phase === "CLOSED") return [];
    return deps.startGate.heldReason(member) === undefined ? heldMembers(deps, member) : member.id;
  });
}
