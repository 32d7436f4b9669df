import type { Reason, TaskCause } from "../../core/causes.ts";
import type { NodeId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import {
  type LeftToOthers,
  leftToOthers,
  mayBeLeftToOthers,
  withFailure,
} from "../../core/task/left-to-others.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface NoteDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Replica;
}

/** Long enough for a reboot. */
const awayMsMax = 300_000;

/** Set while `node` must not claim the task. */
export function leftBy(
  members: Members,
  record: TaskRecord,
  node: NodeId,
): LeftToOthers | undefined {
  if (!mayBeLeftToOthers(record)) return undefined;
  const isExpected = (other: NodeId): boolean =>
    members.find(other)?.member.cordoned === false &&
    !members.isRetired(other) &&
    (members.awayMs(other) ?? 0) < awayMsMax;
  return leftToOthers(record, node, { now: members.time(), isExpected, nameOf: members.nameOf });
}

/** Set if a node that could run the task leaves it to others. */
export function causeOfLeaving(members: Members, record: TaskRecord): TaskCause | undefined {
  if (!mayBeLeftToOthers(record)) return undefined;
  const nodes = members.eligible(needsOf(record.decided.spec));
  const causes = nodes.flatMap((node) => leftBy(members, record, node)?.cause ?? []);
  return causes.find((cause) => cause !== "unsaved-checkpoint") ?? causes[0];
}

/** Names the last node that could not prepare the task, while it pauses. */
export function whyUnprepared(members: Members, record: TaskRecord): string | undefined {
  const reasons = (record.unprepared?.nodes ?? []).flatMap(({ node }) => {
    const left = leftBy(members, record, node);
    return left ? `${members.nameOf(node)} ${left.why}` : [];
  });
  return reasons.at(-1);
}

/** @throws STORE_UNAVAILABLE */
export function noteUnprepared(
  { ports, options, members, replica }: NoteDeps,
  task: LiveTask,
  { cause, text }: Reason,
): Promise<void> {
  ports.log.warn("could not prepare an attempt", { task: task.id, reason: text });
  const failure = { node: options.nodeId, cause, text, at: members.time() };
  return replica.commit(task, { ...task.working, unprepared: withFailure(task.working, failure) });
}
