import type { Stop } from "../../core/group/launch.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isStopping } from "../../core/register/value.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Replica } from "../replica/replica.ts";
import type { TaskActions } from "../tasks/task-actions.ts";

interface CascadeDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly taskActions: TaskActions;
}

/** Passes a cancellation or removal on from a group to its members. */
export interface Cascade {
  /** Acts in the background. The caller repeats it for as long as the member is there. */
  stop(member: TaskId, how: Stop): void;
  /** The unfinished members of a group that was closed or given up without waiting for them. */
  orphansOf(group: TaskRecord): readonly TaskId[];
  /**
   * Removes the members of a removed group from this node. Every node does so itself, so no crash
   * can leave some behind, and none of it is broadcast.
   */
  remove(group: TaskId): Promise<void>;
}

export function createCascade({ ports, replica, taskActions }: CascadeDeps): Cascade {
  const cancelling = new Set<TaskId>();
  const removals = createKeyedQueue<TaskId>();

  async function removeMember(id: TaskId): Promise<void> {
    const task = await replica.load(id);
    if (task === undefined) return;
    const forced = task.working.forced || task.working.decided.value.phase !== "CLOSED";
    await replica.commit(task, { ...task.working, removed: true, forced }, { source: "peer" });
  }

  return {
    stop(id, how) {
      const member = replica.live(id)?.working;
      if (cancelling.has(id) || member === undefined || isPointless(member, how)) return;
      cancelling.add(id);
      (how === "cancel" ? taskActions.cancel(id) : taskActions[how](id))
        .catch((error: unknown) =>
          ports.log.debug("could not cancel a member", { task: id, reason: errorMessage(error) }),
        )
        .finally(() => cancelling.delete(id));
    },
    orphansOf: ({ id, decided }) =>
      replica.rows
        .membersOf(id)
        .filter(
          ({ finishedAt, details }) =>
            finishedAt === 0 && (details?.member?.round ?? 0) <= decided.value.n,
        )
        .map((row) => row.id),
    remove: (group) =>
      removals.run(group, async () => {
        // Newest first, because removing from the end of a list moves nothing.
        const ids = Array.from(replica.rows.membersOf(group), ({ id }) => id).toReversed();
        await mapConcurrent(ids, limits.bulkAtOnceMax, removeMember);
      }),
  };
}

/** Another cancellation would be decided again, and would wake the group for the next. */
function isPointless({ decided: { spec, value } }: TaskRecord, how: Stop): boolean {
  if (how === "withdraw") return value.phase !== "OPEN" || Boolean(value.ended ?? spec.progress);
  if (how === "teardown" && spec.progress?.teardown !== undefined) return true;
  return isStopping(value);
}
